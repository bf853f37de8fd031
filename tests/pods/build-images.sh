#!/usr/bin/env bash
# Builds the Dockerfile's images around a binary, without a registry or a daemon, as archives in target/pod-images.
#
# usage: tests/pods/build-images.sh AKRIDA
set -euo pipefail
akrida="$(realpath "$1")"
# The mounts of debootstrap and buildah end with this namespace, also after an interrupt.
if [[ -z "${HAS_OWN_MOUNTS:-}" ]]; then HAS_OWN_MOUNTS=1 exec unshare --mount bash "$0" "$akrida"; fi
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

readonly TOOLS="$PWD/target/tools" CACHE="$PWD/target/pod-images"
readonly POLICY="--signature-policy=$CACHE/policy.json" BASE=docker.io/library/debian:bookworm-slim
VERSION="$(sed -n 's/^ *newTag: //p' k8s-overlays/production/kustomization.yml)"
export PATH="$TOOLS/containers/usr/bin:$TOOLS/containers/usr/sbin:$PATH:/usr/sbin"

buildah() { command buildah --root "$CACHE/storage" --runroot "$CACHE/run" --storage-driver overlay "$@"; }

# is_cached NAME KEY
is_cached() { [[ "$(cat "$CACHE/$1.key" 2>/dev/null)" == "$2" ]]; }

# build IMAGE CONTEXT OPTION...
build() {
  buildah bud "$POLICY" --isolation chroot --pull-never --layers --format docker --tag "$1" "${@:3}" "$2"
}

# wrap IMAGE DIRECTORY INSTRUCTION: an image of the files in a directory.
wrap() {
  printf 'FROM scratch\nCOPY . /\n%s\n' "$3" >"$CACHE/work/Containerfile"
  build "$1" "$2" --file "$CACHE/work/Containerfile"
}

# save IMAGE NAME
save() {
  buildah push "$POLICY" --quiet "$1" "docker-archive:$CACHE/$2.tar:$1"
}

build_base() {
  local root="$CACHE/work/base"
  DEBOOTSTRAP_DIR="$TOOLS/containers/usr/share/debootstrap" debootstrap --variant=minbase bookworm "$root"
  rm "$root"/var/cache/apt/archives/*.deb
  # The build does not inherit this machine's settings for pip, such as a mirror, so it gets the wheels.
  python3 -m pip download --quiet --python-version 3.11 --only-binary :all: --dest "$root/opt/wheels" "locust==$1"
  printf '[global]\nno-index = true\nfind-links = /opt/wheels\n' >"$root/etc/pip.conf"
  wrap "$BASE" "$root" 'ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'
}

build_images() {
  local work="$CACHE/work"
  mkdir -p "$work"/{pause,build/out,empty}
  cc -static -Os -o "$work/pause/pause" tests/pods/pause.c
  wrap localhost/pause:1 "$work/pause" 'ENTRYPOINT ["/pause"]'
  save localhost/pause:1 pause
  strip -o "$work/build/out/akrida" "$akrida"
  local from_dockerfile=("$work/empty" --file "$PWD/Dockerfile" --build-context "build=$work/build")
  build "registry.example/akrida:$VERSION" "${from_dockerfile[@]}"
  save "registry.example/akrida:$VERSION" akrida
  install -D "$TOOLS/k6/bin/k6" "$work/k6/usr/bin/k6"
  wrap localhost/k6:1 "$work/k6" 'ENTRYPOINT ["k6"]'
  build "registry.example/akrida-locust-k6:$VERSION" "${from_dockerfile[@]}" --target locust-k6 \
    --build-arg K6_IMAGE=localhost/k6:1
  save "registry.example/akrida-locust-k6:$VERSION" akrida-locust-k6
  # The working containers that builds leave, and the layers of earlier binaries.
  buildah rm --all
  buildah rmi --prune
}

# buildah keeps caches there, whatever its root is.
for directory in /var/cache /var/lib; do mount -t tmpfs tmpfs "$directory"; done
mkdir -p "$CACHE"
exec 9>"$CACHE/lock"
flock 9
rm -rf "$CACHE/work"
mkdir "$CACHE/work"
echo '{"default": [{"type": "insecureAcceptAnything"}]}' >"$CACHE/policy.json"

locust="$(sed -n 's/^ARG LOCUST_VERSION=//p' Dockerfile)"
if ! is_cached base "$locust"; then
  build_base "$locust"
  echo "$locust" >"$CACHE/base.key"
fi
key="$VERSION $(cat "$akrida" "$TOOLS/k6/bin/k6" Dockerfile tests/pods/{build-images.sh,pause.c} | sha256sum)"
if ! is_cached images "$key"; then
  rm -f "$CACHE/images.key" "$CACHE"/*.tar
  build_images
  echo "$key" >"$CACHE/images.key"
fi
rm -rf "$CACHE/work"
