# Makes the files of a release and uses them on each platform. Publishes nothing: they are an artifact of the run.
name: Release

on:
  push:
    tags: ["v[0-9]*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v4
        with:
          # The last release is built, to upgrade from it.
          fetch-depth: 0
      - uses: actions/setup-node@v4
        with:
          node-version: 22
      - run: rustup toolchain install 1.95 --profile minimal && rustup default 1.95
      - run: scripts/release.sh
      - uses: actions/upload-artifact@v4
        with:
          name: release-files
          path: target/release-files

  check:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        include:
          - { platform: aarch64-linux, runner: ubuntu-24.04-arm }
          - { platform: aarch64-macos, runner: macos-15 }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
        with:
          python-version: "3.12"
      - uses: actions/download-artifact@v4
        with:
          name: release-files
          path: target/release-files
      - run: python3 scripts/check-release.py target/release-files ${{ matrix.platform }}
