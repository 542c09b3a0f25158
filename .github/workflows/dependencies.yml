# Reports outdated pins, and tries newer versions of Orleans. No other workflow depends on this one, so a failure blocks nothing.
name: Dependencies
on:
  schedule:
    - cron: "43 3 * * 3"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  pins:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/sdk
      - run: .ci/pins
  orleans:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        # The second includes previews and the next major version.
        version: ["10.*", "*-*"]
    env:
      NEWEST: -p:OrleansVersion=${{ matrix.version }} -p:CentralPackageFloatingVersionsEnabled=true
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/sdk
      - run: dotnet test Orleans.Doozer.sln -c Release ${{ env.NEWEST }}
      - if: ${{ !cancelled() }}
        run: dotnet test tests/Integration -c Release -p:Tier=Ci ${{ env.NEWEST }}
