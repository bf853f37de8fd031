apiVersion: v2
name: akrida
description: Highly available load testing with Locust's workflow
type: application
version: 0.5.0-dev
appVersion: 0.5.0-dev
kubeVersion: ">=1.25.0-0"
keywords: [load-testing, locust, performance]
