<?xml version="1.0" encoding="utf-8"?>
<!-- Intended differences from the release's packages. A comment before each Suppression gives the reason; see README.md. -->
<Suppressions xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xmlns:xsd="http://www.w3.org/2001/XMLSchema">
  <!-- Only Orleans.Doozer.Streaming used this marker, for a warning that the encryption of events has replaced. No guide shows it. -->
  <Suppression>
    <DiagnosticId>CP0001</DiagnosticId>
    <Target>T:Orleans.Doozer.UnencryptedFeature</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- This type is internal, and no guide shows it. -->
  <Suppression>
    <DiagnosticId>CP0001</DiagnosticId>
    <Target>T:Orleans.Doozer.Security.AccessEntry</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- This type is internal, and no guide shows it. -->
  <Suppression>
    <DiagnosticId>CP0001</DiagnosticId>
    <Target>T:Orleans.Doozer.Security.ClusterSecret</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- This type is internal, and no guide shows it. -->
  <Suppression>
    <DiagnosticId>CP0001</DiagnosticId>
    <Target>T:Orleans.Doozer.Security.Handshake</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- This type is internal, and no guide shows it. -->
  <Suppression>
    <DiagnosticId>CP0001</DiagnosticId>
    <Target>T:Orleans.Doozer.Security.KnownKeys</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- This type is internal, and no guide shows it. -->
  <Suppression>
    <DiagnosticId>CP0001</DiagnosticId>
    <Target>T:Orleans.Doozer.Security.StrangerException</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- This type is internal, and no guide shows it. -->
  <Suppression>
    <DiagnosticId>CP0001</DiagnosticId>
    <Target>T:Orleans.Doozer.GlobMap`1</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- This type is internal, and no guide shows it. -->
  <Suppression>
    <DiagnosticId>CP0001</DiagnosticId>
    <Target>T:Orleans.Doozer.LockFile</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- This type is internal, and no guide shows it. -->
  <Suppression>
    <DiagnosticId>CP0001</DiagnosticId>
    <Target>T:Orleans.Doozer.Grains.DirectoryGrainKeys</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- This type is internal, and no guide shows it. -->
  <Suppression>
    <DiagnosticId>CP0001</DiagnosticId>
    <Target>T:Orleans.Doozer.Grains.StoreGrainKeys</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- This type is internal, and no guide shows it. -->
  <Suppression>
    <DiagnosticId>CP0001</DiagnosticId>
    <Target>T:Orleans.Doozer.Grains.StoreBatches</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- This type is internal, and no guide shows it. -->
  <Suppression>
    <DiagnosticId>CP0001</DiagnosticId>
    <Target>T:Orleans.Doozer.Viewer.ViewerHost</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- This type is internal, and no guide shows it. -->
  <Suppression>
    <DiagnosticId>CP0001</DiagnosticId>
    <Target>T:Orleans.Doozer.Viewer.ViewerNode</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- This type is internal, and no guide shows it. -->
  <Suppression>
    <DiagnosticId>CP0001</DiagnosticId>
    <Target>T:Orleans.Doozer.Viewer.DoozerViewerOptions</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- Only the package's README showed these methods. The changelog names AddDoozerEndpoints instead. -->
  <Suppression>
    <DiagnosticId>CP0001</DiagnosticId>
    <Target>T:Orleans.Hosting.DoozerGatewayHostingExtensions</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- Only doozerd calls this overload, and no guide shows it. -->
  <Suppression>
    <DiagnosticId>CP0002</DiagnosticId>
    <Target>M:Orleans.Hosting.DoozerClusteringExtensions.UseDoozerClustering(Orleans.Hosting.ISiloBuilder,Orleans.Doozer.Clustering.RegisterNode,Orleans.Doozer.Clustering.DoozerTableOptions)</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- The changelog has the step "Grain state is compressed by default". -->
  <Suppression>
    <DiagnosticId>CP0002</DiagnosticId>
    <Target>M:Orleans.Hosting.DoozerGrainStorageOptions.get_Compress</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- The changelog has the step "Grain state is compressed by default". -->
  <Suppression>
    <DiagnosticId>CP0002</DiagnosticId>
    <Target>M:Orleans.Hosting.DoozerGrainStorageOptions.set_Compress(System.Boolean)</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- The changelog has the step for ProviderCopy, whose types are in Orleans.Doozer.Migration. -->
  <Suppression>
    <DiagnosticId>CP0001</DiagnosticId>
    <Target>T:Orleans.Doozer.AmbiguousRecord</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- The changelog has the step for ProviderCopy, whose types are in Orleans.Doozer.Migration. -->
  <Suppression>
    <DiagnosticId>CP0001</DiagnosticId>
    <Target>T:Orleans.Doozer.CopyCounts</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- The changelog has the step for ProviderCopy, whose types are in Orleans.Doozer.Migration. -->
  <Suppression>
    <DiagnosticId>CP0001</DiagnosticId>
    <Target>T:Orleans.Doozer.CopyProblem</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- The changelog has the step for ProviderCopy, whose types are in Orleans.Doozer.Migration. -->
  <Suppression>
    <DiagnosticId>CP0001</DiagnosticId>
    <Target>T:Orleans.Doozer.CopyProblemKind</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- The changelog has the step for ProviderCopy, whose types are in Orleans.Doozer.Migration. -->
  <Suppression>
    <DiagnosticId>CP0001</DiagnosticId>
    <Target>T:Orleans.Doozer.CopyReport</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- The changelog has the step for ProviderCopy, whose types are in Orleans.Doozer.Migration. -->
  <Suppression>
    <DiagnosticId>CP0001</DiagnosticId>
    <Target>T:Orleans.Doozer.CopySide</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- The changelog has the step for ProviderCopy, whose types are in Orleans.Doozer.Migration. -->
  <Suppression>
    <DiagnosticId>CP0001</DiagnosticId>
    <Target>T:Orleans.Doozer.ProviderCopy</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- The changelog has the step for ProviderCopy, whose types are in Orleans.Doozer.Migration. -->
  <Suppression>
    <DiagnosticId>CP0001</DiagnosticId>
    <Target>T:Orleans.Doozer.SqlStateRow</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- The changelog has the step for ProviderCopy, whose types are in Orleans.Doozer.Migration. -->
  <Suppression>
    <DiagnosticId>CP0001</DiagnosticId>
    <Target>T:Orleans.Doozer.StateDeclaration</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
  <!-- The changelog has the step for ProviderCopy, whose types are in Orleans.Doozer.Migration. -->
  <Suppression>
    <DiagnosticId>CP0001</DiagnosticId>
    <Target>T:Orleans.Doozer.StateKeys</Target>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
</Suppressions>
