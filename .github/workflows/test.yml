# Runs the full test suite on Debian 12. This workflow passes actionlint, but has never run on GitHub.
name: Tests

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    container:
      image: debian:12
      # A skipped test fails the run, and the tests need namespaces, mounts and the address ::1.
      # Without an init process, stopped servers would remain as zombies, and tests would wait for them to exit.
      options: --privileged --init --sysctl net.ipv6.conf.all.disable_ipv6=0
    env:
      XDG_CACHE_HOME: /var/cache/skein-ci
    steps:
      # Without git, the checkout action downloads an archive that has no history.
      - name: Install git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git zstd
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # scripts/tidy.py selects files by their age.
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
          generate-run-shell: false
          post-cleanup: none
      - name: Install GCC 16, CMake 4.4 and Node.js 26
        run: scripts/install-toolchain.sh node
      - name: Cache the results of the compiler and clang-tidy
        uses: actions/cache@v6
        with:
          path: ${{ env.XDG_CACHE_HOME }}
          key: test-${{ github.sha }}
          restore-keys: test-
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: test-results
          path: build/results
