# Pushing a tag such as v0.2.0 tests that commit, builds it for every platform, and publishes the files as a GitHub release.
name: Release
on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+*"]
permissions:
  contents: read
defaults:
  run:
    shell: bash
jobs:
  test:
    uses: ./.github/workflows/ci.yml

  scheduled:
    uses: ./.github/workflows/scheduled.yml

  build:
    needs: [test, scheduled]
    strategy:
      matrix:
        include:
          # A native program needs the glibc that it was linked against, so Linux builds run in a container with an old one.
          - { name: linux-x64, os: ubuntu-24.04, container: "ubuntu:22.04", steps: packages programs }
          - { name: linux-arm64, os: ubuntu-24.04-arm, container: "ubuntu:22.04", steps: programs }
          - { name: image-x64, os: ubuntu-24.04, steps: image }
          - { name: image-arm64, os: ubuntu-24.04-arm, steps: image }
          - { name: osx-arm64, os: macos-15, steps: programs }
          - { name: osx-x64, os: macos-15-intel, steps: programs }
          - { name: win-x64, os: windows-2025, steps: programs }
          - { name: win-arm64, os: windows-11-arm, steps: programs }
    name: build ${{ matrix.name }}
    runs-on: ${{ matrix.os }}
    container: ${{ matrix.container }}
    timeout-minutes: 45
    steps:
      - if: matrix.container
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates clang curl git libicu70 zlib1g-dev
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
      - uses: ./.github/actions/sdk
      - run: .ci/release "$GITHUB_REF_NAME" ${{ matrix.steps }}
      - uses: actions/upload-artifact@v6
        with:
          name: ${{ matrix.name }}
          path: artifacts/release
          if-no-files-found: error

  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
      - uses: actions/download-artifact@v7
        with:
          path: artifacts/release
          merge-multiple: true
      - run: .ci/release "$GITHUB_REF_NAME" checksums
      - run: gh release create "$GITHUB_REF_NAME" artifacts/release/* --verify-tag --generate-notes --prerelease="$IS_PRERELEASE"
        env:
          GH_TOKEN: ${{ github.token }}
          IS_PRERELEASE: ${{ contains(github.ref_name, '-') }}
