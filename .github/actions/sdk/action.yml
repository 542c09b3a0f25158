name: Install the .NET SDK
description: Installs the newest SDK of .NET 11. The native programs contain its runtime, so they need its security fixes.
inputs:
  version:
    description: The version of the SDK.
    default: 11.0.x
runs:
  using: composite
  steps:
    - uses: actions/setup-dotnet@v5
      with:
        dotnet-version: ${{ inputs.version }}
      env:
        # global.json selects the newest SDK in the directory, and the runner's own directory may have a newer one.
        DOTNET_INSTALL_DIR: ${{ runner.temp }}/dotnet
