"""Renders what is to be deployed on Kubernetes, holds it against the schemas of several versions, and prints it as JSON.

usage: render.py kustomize FOLDER
       render.py helm CHART VALUES    VALUES is JSON
       render.py file PATH            objects, or any other YAML
"""

import json
import pathlib
import subprocess
import sys

import helm_python
import kubernetes_validate
import yaml

VERSIONS = ["1.25", "1.28", "1.32", "1.37"]


class UniqueKeyLoader(yaml.SafeLoader):
    """Rejects a repeated key, as the API server's strict validation does. PyYAML alone keeps the last one."""

    def construct_mapping(self, node: yaml.MappingNode, deep: bool = False) -> dict[object, object]:
        keys = [key.value for key, _ in node.value]
        if len(set(keys)) < len(keys):
            sys.exit(f"repeated key among {keys}")
        return super().construct_mapping(node, deep)


def kustomize(folder):
    kubectl = pathlib.Path(sys.executable).parent / "kubectl"
    rendered = subprocess.run([kubectl, "kustomize", folder], check=True, stdout=subprocess.PIPE, text=True)
    return [rendered.stdout]


def helm(chart, values):
    report = helm_python.lint(chart, strict=True)
    problems = [message for message in report["messages"] if message["severity"] not in ("INFO", "info", 1)]
    if problems:
        sys.exit(f"{chart}: {problems}")
    with helm_python.Chart.load(chart) as loaded:
        return loaded.render(json.loads(values), name="akrida", namespace="locust").values()


def file(path):
    return [pathlib.Path(path).read_text()]


def main():
    texts = {"kustomize": kustomize, "helm": helm, "file": file}[sys.argv[1]](*sys.argv[2:])
    objects = [item for text in texts for item in yaml.load_all(text, UniqueKeyLoader) if item]
    # There are no schemas of what is not Kubernetes' own.
    foreign = ("monitoring.coreos.com/", "gateway.networking.k8s.io/")
    own = [item for item in objects if "kind" in item and not item["apiVersion"].startswith(foreign)]
    for item in own:
        for version in VERSIONS:
            try:
                kubernetes_validate.validate(item, version, strict=True)
            except (kubernetes_validate.ValidationError, kubernetes_validate.SchemaNotFoundError) as problem:
                sys.exit(f"{item['kind']} {item['metadata']['name']}, Kubernetes {version}: {problem.message}")
    json.dump(objects, sys.stdout)


main()
