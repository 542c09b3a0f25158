name: CI
on:
  push:
    branches: ["**"]
  pull_request:
  workflow_call:
permissions:
  contents: read
jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/sdk
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: sudo --preserve-env=PATH,DOTNET_ROOT .ci/run

  # The second tier needs Linux, so the other systems run the first.
  test:
    strategy:
      fail-fast: false
      matrix:
        os: [windows-2025, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/sdk
      - run: dotnet test Orleans.Doozer.sln -c Release
