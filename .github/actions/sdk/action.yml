name: Install the .NET SDK
description: Installs one SDK. The default is the verified one; .github/WORKAROUNDS.md explains how to verify another.
inputs:
  version:
    description: The version of the SDK.
    default: 10.0.401
runs:
  using: composite
  steps:
    - uses: actions/setup-dotnet@v5
      with:
        dotnet-version: ${{ inputs.version }}
      env:
        # global.json selects the newest SDK in the directory, and the runner's own directory may have a newer one.
        DOTNET_INSTALL_DIR: ${{ runner.temp }}/dotnet
