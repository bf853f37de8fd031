"""Says what the program is made of: the crates and the packages of the web pages that are part of it.

usage: contents.py licenses TARGET    their licences, as text
       contents.py sbom TARGET        a list for programs, in the form of CycloneDX 1.5

TARGET is a platform as Rust names it, such as x86_64-unknown-linux-gnu.
"""

import json
import pathlib
import subprocess
import sys
import tomllib

ENDINGS = ("license", "licence", "copying", "notice", "unlicense")


def metadata(target):
    command = ["cargo", "metadata", "--locked", "--format-version", "1", "--filter-platform", target]
    return json.loads(subprocess.run(command, check=True, stdout=subprocess.PIPE).stdout)


def crates(known):
    """The crates that are part of the program, of which each has name, version, license and manifest_path."""
    packages = {package["id"]: package for package in known["packages"]}
    nodes = {node["id"]: node for node in known["resolve"]["nodes"]}
    waiting, found = [known["resolve"]["root"]], set()
    while waiting:
        node = nodes[waiting.pop()]
        if node["id"] not in found:
            found.add(node["id"])
            # Of kind `None` are those that are neither for tests nor for build scripts.
            used = [part["pkg"] for part in node["deps"] if any(kind["kind"] is None for kind in part["dep_kinds"])]
            waiting.extend(used)
    return sorted((packages[part] for part in found if packages[part]["source"]), key=lambda part: part["name"])


def pages():
    """The same of the packages that are part of the web pages."""
    if not pathlib.Path("ui/node_modules/.package-lock.json").exists():
        install = ["npm", "ci", "--include=dev", "--ignore-scripts", "--no-audit", "--no-fund"]
        subprocess.run(install, cwd="ui", check=True, stdout=sys.stderr)
    locked = json.loads(pathlib.Path("ui/package-lock.json").read_text())["packages"]
    for folder in (folder for folder, package in locked.items() if folder and not package.get("dev")):
        manifest = pathlib.Path("ui", folder, "package.json")
        yield json.loads(manifest.read_text()) | {"manifest_path": manifest}


def licenses(parts):
    users_of = {}
    for part in parts:
        files = sorted(pathlib.Path(part["manifest_path"]).parent.iterdir())
        texts = [path.read_text(errors="replace") for path in files if path.is_file() and path.name.lower().startswith(ENDINGS)]
        for text in texts or ["(no text comes with it)"]:
            users_of.setdefault(text.strip(), []).append(f"{part['name']} {part['version']} ({part['license']})")
    for text, users in users_of.items():
        print("=" * 120, *users, "", text, "", sep="\n")


def component(part, kind, checksums):
    purl = f"pkg:{kind}/{part['name']}@{part['version']}"
    described = {"type": "library", "bom-ref": purl, "name": part["name"], "version": part["version"], "purl": purl}
    # Old crates write a slash where SPDX has OR.
    described["licenses"] = [{"expression": part["license"].replace("/", " OR ")}]
    checksum = checksums.get((part["name"], part["version"]))
    if checksum:
        described["hashes"] = [{"alg": "SHA-256", "content": checksum}]
    return described


def sbom(known):
    locked = tomllib.loads(pathlib.Path("Cargo.lock").read_text())["package"]
    checksums = {(part["name"], part["version"]): part.get("checksum") for part in locked}
    root = next(package for package in known["packages"] if package["id"] == known["resolve"]["root"])
    program = {"type": "application", "name": root["name"], "version": root["version"]}
    program["licenses"] = [{"expression": root["license"]}]
    parts = [component(part, "cargo", checksums) for part in crates(known)]
    parts += [component(part, "npm", {}) for part in pages()]
    bom = {"bomFormat": "CycloneDX", "specVersion": "1.5", "version": 1, "metadata": {"component": program}}
    json.dump(bom | {"components": parts}, sys.stdout, indent=1)


def main():
    match sys.argv[1:]:
        case ["licenses", target]:
            licenses([*crates(metadata(target)), *pages()])
        case ["sbom", target]:
            sbom(metadata(target))
        case _:
            sys.exit(__doc__)


main()
