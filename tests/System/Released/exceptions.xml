<?xml version="1.0" encoding="utf-8"?>
<!-- Intended differences from the release's packages. A comment before each Suppression gives the reason; see README.md. -->
<Suppressions xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xmlns:xsd="http://www.w3.org/2001/XMLSchema">
  <!-- Hidden infrastructure, which no page of the manual shows. -->
  <Suppression>
    <DiagnosticId>CP0002</DiagnosticId>
    <Target>M:Orleans.Doozer.Embedded.EmbeddedNode.ReadStateEncoding(Orleans.Hosting.ISiloBuilder,System.String)</Target>
    <Left>lib/net11.0/Orleans.Doozer.Server.dll</Left>
    <Right>lib/net11.0/Orleans.Doozer.Server.dll</Right>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- The property is nullable, so that only false turns encryption off. The step is "To stop encrypting". -->
  <Suppression>
    <DiagnosticId>CP0002</DiagnosticId>
    <Target>M:Orleans.Hosting.DoozerGrainStorageOptions.get_Encrypt</Target>
    <Left>lib/net11.0/Orleans.Doozer.Providers.dll</Left>
    <Right>lib/net11.0/Orleans.Doozer.Providers.dll</Right>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- The property is nullable, so that only false turns encryption off. The step is "To stop encrypting". -->
  <Suppression>
    <DiagnosticId>CP0002</DiagnosticId>
    <Target>M:Orleans.Hosting.DoozerGrainStorageOptions.set_Encrypt(System.Boolean)</Target>
    <Left>lib/net11.0/Orleans.Doozer.Providers.dll</Left>
    <Right>lib/net11.0/Orleans.Doozer.Providers.dll</Right>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
</Suppressions>
