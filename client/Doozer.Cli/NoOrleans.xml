<!-- The client and Orleans.Core register clustering providers, through an assembly attribute and a generated module initializer.
     Both would link Orleans and dependency injection into the native file, although the CLI never starts an Orleans client. -->
<linker>
  <assembly fullname="Orleans.Doozer.Client">
    <type fullname="OrleansCodeGen.OrleansDoozerClient.Metadata_OrleansDoozerClient">
      <method signature="System.Void RegisterProviders()" body="stub" />
    </type>
    <type fullname="Orleans.Doozer.ClusteringProvider">
      <method body="remove"
        signature="System.Void Configure(Orleans.Hosting.IClientBuilder,System.String,Microsoft.Extensions.Configuration.IConfigurationSection)" />
    </type>
  </assembly>
  <assembly fullname="Orleans.Core">
    <type fullname="OrleansCodeGen.OrleansCore.Metadata_OrleansCore">
      <method signature="System.Void RegisterProviders()" body="stub" />
    </type>
    <type fullname="Orleans.Providers.StaticGatewayListProviderBuilder">
      <method body="remove"
        signature="System.Void Configure(Orleans.Hosting.IClientBuilder,System.String,Microsoft.Extensions.Configuration.IConfigurationSection)" />
    </type>
  </assembly>
</linker>
