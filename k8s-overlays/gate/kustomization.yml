# A run for a pipeline, on masters that are there: the job fails if the run does. docs/recipes/operating/kubernetes.md says how to use it.

apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

namespace: locust

resources:
  - job.yml

images:
  - name: akrida
    # That of the masters.
    newName: registry.example/akrida
    newTag: 0.5.0-dev
