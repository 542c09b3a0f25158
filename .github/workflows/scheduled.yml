# The third test tier. The release workflow calls it too.
name: Scheduled
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:
permissions:
  contents: read
jobs:
  scheduled:
    strategy:
      fail-fast: false
      matrix:
        part: [seeds, fuzzing, repeats, tests, system, kubernetes, kubernetes_silos, drills, hosts, outages, partitions,
          disks, stops, streams, upgrade, windows, coverage, mutants, features]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          # The earlier releases are built from the history.
          fetch-depth: 0
      - uses: ./.github/actions/sdk
      # Node.js and the programs of the Kubernetes drill come from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: sudo --preserve-env=PATH,DOTNET_ROOT .ci/scheduled ${{ matrix.part }}
