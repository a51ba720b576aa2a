# Builds the release files for x86-64 and ARM64, and attaches them to the run. It publishes nothing.
# This workflow passes actionlint, but has never run on GitHub.
name: Release files

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yml

  build:
    needs: test
    strategy:
      matrix:
        include:
          - {cpu: x86_64, runner: ubuntu-24.04, artifact: release-files}
          - {cpu: aarch64, runner: ubuntu-24.04-arm, artifact: release-files-arm64}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    # The server runs with this system's glibc or a later one.
    container: debian:12
    steps:
      # The build asks git for the commit that --version prints.
      - name: Install git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
          generate-run-shell: false
          post-cleanup: none
      - name: Install GCC 16 and CMake 4.4
        run: scripts/install-toolchain.sh
      - run: scripts/release.sh
      - name: Check that the tag names the version that was built
        if: github.ref_type == 'tag'
        run: ls "build/dist/skein-${GITHUB_REF_NAME#v}-linux-${{ matrix.cpu }}.tar.gz"
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.artifact }}
          path: build/dist
          if-no-files-found: error
