# Runs the stages of .ci/run side by side for every change, an operator's week each night, and all tests each week and for a tag.
# For a tag vVERSION, it then builds the release, pushes the image and the chart to the repository's own registry,
# attaches the files to a draft, and publishes the manual.
name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:
  schedule:
    - cron: "17 2 * * 0"
    - cron: "17 2 * * 1-6"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        stages: [lint default, system, areas, demo archive swarm]
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:12
      # The tests mount FUSE and start Docker daemons, whose data cannot be on the container's overlay file system.
      options: --privileged --init --volume /tmp --volume /var/tmp
    steps:
      - run: apt-get update -q && apt-get install -y -q --no-install-recommends bzip2 ca-certificates curl git libatomic1 libc6-dev procps unzip
      - uses: actions/checkout@v5
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: ./.github/actions/toolchain
      - uses: mamba-org/setup-micromamba@v2
        with: {init-shell: none, micromamba-binary-path: /usr/local/bin/micromamba}
      - run: git config --global --add safe.directory "$PWD"
      - run: .ci/prepare-cgroups && .ci/run ${{ matrix.stages }}
        env:
          CI_BASE: ${{ github.event.pull_request.base.sha }}
          # A new machine has no records, so all other areas are due, and their job has the time for all.
          CI_SECONDS: 5100

  # Each night has a new seed. On Sundays it is one of all tests.
  week:
    if: github.event.schedule == '17 2 * * 1-6'
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:12
      options: --privileged --init --volume /tmp --volume /var/tmp
    steps:
      - run: apt-get update -q && apt-get install -y -q --no-install-recommends bzip2 ca-certificates curl git libatomic1 libc6-dev procps unzip
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - uses: ./.github/actions/toolchain
      - run: git config --global --add safe.directory "$PWD"
      - uses: mamba-org/setup-micromamba@v2
        with: {init-shell: none, micromamba-binary-path: /usr/local/bin/micromamba}
      - run: .ci/prepare-cgroups && .ci/install --all && CI=true chaos-tests/swarm/week --steps 40

  # One machine would need longer than a job may take.
  all:
    if: github.ref_type == 'tag' || github.event.schedule == '17 2 * * 0' || github.event_name == 'workflow_dispatch'
    strategy:
      fail-fast: false
      matrix:
        part: [1, 2, 3, 4, 5, 6, 7, 8]
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    container:
      image: debian:12
      options: --privileged --init --volume /tmp --volume /var/tmp
    steps:
      - run: apt-get update -q && apt-get install -y -q --no-install-recommends bzip2 ca-certificates curl git libatomic1 libc6-dev procps unzip
      - uses: actions/checkout@v5
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: ./.github/actions/toolchain
      - run: git config --global --add safe.directory "$PWD"
      - uses: mamba-org/setup-micromamba@v2
        with: {init-shell: none, micromamba-binary-path: /usr/local/bin/micromamba}
      - run: .ci/prepare-cgroups && .ci/run all
        env:
          TEST_PART: ${{ matrix.part }}/${{ strategy.job-total }}

  build:
    if: github.ref_type == 'tag'
    needs: [test, all]
    strategy:
      matrix:
        include:
          - {runner: ubuntu-24.04, parts: portable archive image}
          - {runner: ubuntu-24.04-arm, parts: archive image}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - name: Check that the tag names the pom's version
        run: test "$GITHUB_REF_NAME" = "v$(deploy/version)"
      - uses: ./.github/actions/toolchain
      - run: sudo apt-get update -q && sudo apt-get install -y -q mmdebstrap debian-archive-keyring
      # As root, because Ubuntu restricts the user namespaces that mmdebstrap would need.
      - run: sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" deploy/release target/release ${{ matrix.parts }}
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.runner }}
          path: target/release
          if-no-files-found: error

  draft:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - uses: actions/download-artifact@v5
        with: {path: target/release, merge-multiple: true}
      - run: deploy/release target/release checksums
      - name: Push the image and the chart
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          deploy/publish target/release "ghcr.io/${GITHUB_REPOSITORY,,}" >target/notes.md
          printf '\nSee docs/how-to/upgrade.md.\n' >>target/notes.md
        env:
          GH_TOKEN: ${{ github.token }}
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file target/notes.md target/release/*
        env:
          GH_TOKEN: ${{ github.token }}

  manual:
    needs: draft
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: read
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - uses: ./.github/actions/toolchain
      - id: pages
        uses: actions/configure-pages@v5
      - run: .ci/site/run
        env:
          SITE_BASE: ${{ steps.pages.outputs.base_path }}/
          SITE_SOURCES: ${{ github.server_url }}/${{ github.repository }}/blob/${{ github.ref_name }}
      - uses: actions/upload-pages-artifact@v4
        with: {path: .ci/site/target/site}
      - id: deployment
        uses: actions/deploy-pages@v4
