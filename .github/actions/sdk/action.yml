name: Install the .NET SDK
description: Installs one SDK. The default is the one that the images use.
inputs:
  version:
    description: The version of the SDK.
    default: 11.0.100
runs:
  using: composite
  steps:
    - uses: actions/setup-dotnet@v5
      with:
        dotnet-version: ${{ inputs.version }}
      env:
        # global.json selects the newest SDK in the directory, and the runner's own directory may have a newer one.
        DOTNET_INSTALL_DIR: ${{ runner.temp }}/dotnet
