namespace Doozer.Silo;

/// <summary>
/// Every setting that doozerd accepts outside its command line. Each is an environment variable (<see cref="Setting.BootUri"/>
/// is DOOZER_BOOT_URI) and a key in the "Doozer" section of appsettings.json. Settings are read only through this type, so the
/// list is complete.
/// </summary>
internal enum Setting
{
    Listen,
    Advertise,
    Web,
    WebRemote,
    WebHost,
    Attach,
    BootUri,
    DynamicPorts,
    Cluster,
    Data,
    Memory,
    Temporary,
    ReplaceDamaged,
    Stores,
    History,
    Pulse,
    Voters,
    Timeout,
    ElectionTimeout,
    Zone,
    SiloPort,
    GatewayPort,
    Insecure,
    SecretFile,
    Tlsca,
    Tlscert,
    Tlskey,
    Tlsname,

    /// <summary>Secrets come only from variables, because appsettings.json is often readable by other users.</summary>
    Secret,
    Rwsecret,
    Rosecret,
}
