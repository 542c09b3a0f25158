namespace Orleans.Doozer.Benchmarks.Servers;

/// <summary>
/// One certificate for all nodes and clients of a benchmark. It is published in this process's <c>DOOZER_TLS*</c> variables,
/// which <c>doozerd</c> and every load program inherit.
/// </summary>
internal sealed class Certificates : IDisposable
{
    private const string Name = "node";
    private readonly TestCertificateAuthority _authority = new();

    /// <summary>Creates a CA and a certificate that is valid for some IP addresses.</summary>
    public Certificates(string[] addresses)
    {
        _authority.Write(Name, days: 1, addresses);
        var files = _authority.FilesOf(Name);
        (Ca, Certificate, Key) = (files.Authority!, files.Certificate!, files.Key!);
        Environment.SetEnvironmentVariable("DOOZER_TLSCA", Ca);
        Environment.SetEnvironmentVariable("DOOZER_TLSCERT", Certificate);
        Environment.SetEnvironmentVariable("DOOZER_TLSKEY", Key);
    }

    public string Ca { get; }

    public string Certificate { get; }

    public string Key { get; }

    public void Dispose() => _authority.Dispose();
}
