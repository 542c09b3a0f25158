<!-- Nothing can listen to the native CLI's traces and metrics, so the code that measures each kind of request is trimmed. -->
<linker>
  <assembly fullname="Orleans.Doozer.Client">
    <type fullname="Orleans.Doozer.Telemetry">
      <method signature="System.Boolean get_IsEnabled()" body="stub" value="false" />
    </type>
  </assembly>
</linker>
