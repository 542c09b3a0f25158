<linker>
  <assembly fullname="System.Security.Cryptography">
    <type fullname="System.Net.Http.X509ResourceClient">
      <method signature="System.Byte[] DownloadAsset(System.String,System.TimeSpan)" body="remove" />
      <method signature="System.Threading.Tasks.Task`1&lt;System.Byte[]&gt; DownloadAssetAsync(System.String,System.TimeSpan)" body="remove" />
    </type>
  </assembly>
  <assembly fullname="System.Net.Security">
    <type fullname="System.Net.Http.X509ResourceClient">
      <method signature="System.Threading.Tasks.Task`1&lt;System.Byte[]&gt; DownloadAssetAsync(System.String,System.TimeSpan)" body="remove" />
    </type>
  </assembly>
</linker>
