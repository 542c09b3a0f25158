# Tries the newest .NET 11 SDK and the newest Orleans 10. No other workflow depends on this one, so a failure blocks nothing.
name: Newest SDK
on:
  schedule:
    - cron: "43 3 * * 3"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  try:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/sdk
        with:
          version: 11.0.x
      - run: dotnet test Orleans.Doozer.sln -c Release
  orleans:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    env:
      NEWEST: -p:OrleansVersion=10.* -p:CentralPackageFloatingVersionsEnabled=true
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/sdk
      - run: dotnet test Orleans.Doozer.sln -c Release ${{ env.NEWEST }}
      - if: ${{ !cancelled() }}
        run: dotnet test tests/Integration -c Release -p:Tier=Ci ${{ env.NEWEST }}
