extern alias doozerd;

using System.Text.Json;
using doozerd::Doozer.Silo;
using Microsoft.Extensions.Configuration;
using Orleans.Doozer.Embedded;
using Orleans.Doozer.Hosting;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;
using Orleans.Doozer.Server;

namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>
/// Runs one table of settings against doozerd, <c>UseEmbeddedDoozer</c> and the individual calls. A case has one result for all
/// three, or lists each difference with its reason.
/// </summary>
public sealed class SettingRulesTests : IDisposable
{
    private const string Rejected = "rejected";
    private const string Doubtful = "doubtful";
    private const string A = "127.0.0.1:8051";
    private const string B = "127.0.0.1:8052";
    private const string Both = $"{A} {B}";
    private const string Secret = "4fb1c9d27e6a53088b0e7a95f3d1c642";
    private const string Remote = "192.0.2.1:8046";

    private static readonly Dictionary<string, Case> Cases = new()
    {
        ["commas"] = new(Topic.Peers, $"{A},{B}", Both),
        ["semicolons"] = new(Topic.Peers, $"{A}; {B}", Both),
        ["lines"] = new(Topic.Peers, $"{A}\r\n{B}\r\n", Both),
        ["trailing comma"] = new(Topic.Peers, $"{A}, {B},", Both),
        ["duplicate"] = new(Topic.Peers, $"{A} {B} {A}", Both),
        ["quoted list"] = new(Topic.Peers, $"\"{A},{B}\"", Both),
        ["quoted items"] = new(Topic.Peers, $"'{A}', '{B}'", Both),
        ["array"] = new(Topic.Peers, $"{A}|{B}", Both),
        ["URI as a list"] = new(Topic.Peers, $"doozer:?ca={A}", Rejected),
        ["misspelled key"] = new(Topic.Peers, Both, Rejected) { Rename = name => name[..^1] },
        ["quoted address"] = new(Topic.Address, $" \"{A}\"", A),
        ["default port"] = new(Topic.Address, "127.0.0.1", "127.0.0.1:8046"),
        ["IPv6"] = new(Topic.Address, "::1", "[::1]:8046"),
        ["IPv6 with a port"] = new(Topic.Address, "[::1]:9000", "[::1]:9000"),
        ["highest port"] = new(Topic.Address, "127.0.0.1:45535", "127.0.0.1:45535"),
        ["port 0"] = new(Topic.Address, "127.0.0.1:0", Rejected),
        ["URL"] = new(Topic.Address, $"http://{A}", Rejected),
        ["quoted directory"] = new(Topic.Data, "\"/doozer/my data\"", "my data"),
        ["no credentials"] = new(Topic.Credentials, "", Rejected),
        ["secret beside a token"] = new(Topic.Credentials, "SECRET TOKEN", "True"),
        ["quoted secret file"] = new(Topic.Credentials, "SECRET_FILE", "True"),
        ["two secrets"] = new(Topic.Credentials, "SECRET SECRET_FILE", Rejected),
        ["certificate with a CA"] = new(Topic.Credentials, "TLSCA TLSCERT TLSKEY", "True"),
        ["certificate alone"] = new(Topic.Credentials, "TLSCERT TLSKEY", Rejected),
        ["CA alone"] = new(Topic.Credentials, "TLSCA", Rejected),

        // The individual calls take each port separately, and a register has no default one.
        ["port too high"] = new(Topic.Address, "127.0.0.1:45536", Rejected) { Individual = "127.0.0.1:45536" },
        ["peer without a port"] = new(Topic.Peers, $"127.0.0.2,{A}", $"127.0.0.2:8046 {A}") { Individual = Rejected },

        // Orleans:Clustering is Orleans' section, so punctuation matters there, and keys outside it are not examined.
        ["punctuation in a name"] = new(Topic.Peers, Both, Both) { Rename = name => name + "_", Individual = Rejected },
        ["wrong separator"] = new(Topic.Peers, Both, Rejected)
        {
            Rename = name => name.Replace('_', '.').Replace(':', '.'),
            Individual = "",
        },
        ["misspelled prefix"] = new(Topic.Peers, Both, Doubtful) { Rename = name => name[1..], Individual = "" },

        // Each host keeps the meaning with which it was released.
        ["empty list"] = new(Topic.Peers, "", Doubtful) { Single = Rejected, Individual = "" },
        ["empty item in a text"] = new(Topic.Peers, $"{A},,{B}", Both) { Single = Rejected },
        ["empty item in an array"] = new(Topic.Peers, $"{A}||{B}", Rejected) { Doozerd = Both },
        ["only itself"] = new(Topic.Peers, "127.0.0.1:8046", "127.0.0.1:8046") { Doozerd = Rejected },
        ["empty port"] = new(Topic.Address, "127.0.0.1:", Rejected) { Single = "127.0.0.1:8046" },
        ["array over a file's text"] = new(Topic.Peers, $"{A}|{B}", Both) { InFile = A, Single = Doubtful },
        ["text over a file's array"] = new(Topic.Peers, Both, Both) { InFile = new[] { A }, Individual = A },
    };

    private readonly string _root = Directory.CreateTempSubdirectory("doozer-rules-").FullName;
    private readonly Dictionary<string, string> _credentials = [];
    private TestCertificateAuthority? _authority;

    private enum Topic
    {
        Peers,
        Address,
        Data,
        Credentials,
    }

    public static TheoryData<string> Names { get; } = [.. Cases.Keys];

    public void Dispose()
    {
        _authority?.Dispose();
        Directory.Delete(_root, recursive: true);
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Setting_InEachHost_DiffersOnlyAsListed(string name)
    {
        var each = Cases[name];
        if (each.Topic == Topic.Credentials)
        {
            SetCredentials(each.Value);
            each = each with { Value = Remote };
        }

        Assert.Equal(
            (each.Doozerd ?? each.Result, each.Single ?? each.Result, each.Individual ?? each.Result),
            (Run(ReadDoozerd, each), Run(ReadSingleCall, each), Run(ReadIndividualCalls, each)));
    }

    private static string? Run(Func<Case, string?> read, Case each)
    {
        try
        {
            return read(each);
        }
        catch (Exception exception) when (exception is SettingsException or OrleansConfigurationException)
        {
            return Rejected;
        }
    }

    private string? ReadDoozerd(Case each)
    {
        var key = each.ChooseKey("ATTACH", "LISTEN", "DATA");
        WriteFile($"Doozer:{key}", each);
        var variables = each.ToEntries($"DOOZER_{key}", "__").Concat(_credentials.Select(entry => (entry.Key, entry.Value)));
        var settings = SiloCommandLine.Read(SiloCommandLine.Create().Parse([]), TestSettings.In(_root, [.. variables]));
        return each.Topic switch
        {
            _ when settings.FatalWarnings.Count > 0 => Rejected,
            _ when settings.Warnings.Count > 0 => Doubtful,
            Topic.Peers => string.Join(' ', settings.Attach.Select(peer => peer.Minus(NodePorts.RegisterOffset))),
            Topic.Address => $"{settings.Name}",
            Topic.Data => Path.GetFileName(settings.DataDirectory),
            _ => $"{settings.Identity?.AsksOthers}",
        };
    }

    private string? ReadSingleCall(Case each)
    {
        var configuration = Configure($"Orleans:Doozer:{each.ChooseKey("Peers", "Address", "DataDirectory")}", each);
        configuration["Orleans:Doozer:DataDirectory"] ??= _root;
        var settings = new SiloSection(configuration, "Orleans:Doozer");
        var plan = SiloPlan.Create(settings, new("app1", ReadCredentials(), _ => []));
        return each.Topic switch
        {
            _ when DoubtfulSettings.RequireNoFatal(settings, new ConfigurationBuilder().Build()).Count > 0 => Doubtful,
            Topic.Peers => string.Join(' ', plan.Peers),
            Topic.Address => $"{plan.Self}",
            Topic.Data => Path.GetFileName(plan.DataDirectory),
            _ => $"{plan.Identity?.AsksOthers}",
        };
    }

    private string? ReadIndividualCalls(Case each)
    {
        var configuration = Configure($"Orleans:Clustering:{each.ChooseKey("Attach", "Listen", "Data")}", each);
        var section = new ClusteringSection(configuration.GetSection("Orleans:Clustering"));
        return each.Topic switch
        {
            Topic.Peers => string.Join(' ', section.ReadAddresses()),
            Topic.Address => $"{ReadEndpoints().Listen}",
            Topic.Data => Path.GetFileName(section.Data),
            _ => $"{ReadEndpoints().Identity?.AsksOthers}",
        };

        NodeSettings ReadEndpoints() => EmbeddedSettings.Read(
            new() { Listen = each.Value, Identity = NodeCredentials.Select(ReadCredentials()) }, new(), clustering: null);
    }

    private IdentitySettings ReadCredentials() => IdentitySettings.FromEnvironment(_credentials.GetValueOrDefault);

    private void SetCredentials(string names)
    {
        _authority = new();
        _authority.Write("node", days: 90);
        var files = _authority.FilesOf("node");
        var secretFile = Path.Combine(_root, "secret");
        File.WriteAllText(secretFile, Secret);
        foreach (var name in names.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            _credentials[$"DOOZER_{name}"] = name switch
            {
                "SECRET_FILE" => $"\"{secretFile}\"",
                "TLSCA" => files.Authority!,
                "TLSCERT" => files.Certificate!,
                "TLSKEY" => files.Key!,
                _ => Secret,
            };
        }
    }

    private IConfigurationRoot Configure(string key, Case each) => new ConfigurationBuilder()
        .AddJsonFile(WriteFile(key, each))
        .AddCommandLine([.. each.ToEntries(key, ":").Select(entry => $"{entry.Name}={entry.Value}")])
        .Build();

    private string WriteFile(string key, Case each)
    {
        var path = Path.Combine(_root, "appsettings.json");
        File.WriteAllText(path, each.InFile is null ? "{}" : $$"""{ "{{key}}": {{JsonSerializer.Serialize(each.InFile)}} }""");
        return path;
    }

    /// <summary>A variable and its result. In the value, a bar separates the items of an array.</summary>
    private sealed record Case(Topic Topic, string Value, string Result)
    {
        public Func<string, string> Rename { get; init; } = name => name;

        public object? InFile { get; init; }

        public string? Doozerd { get; init; }

        public string? Single { get; init; }

        public string? Individual { get; init; }

        public string ChooseKey(string peers, string address, string data) => Topic switch
        {
            Topic.Peers => peers,
            Topic.Data => data,
            _ => address,
        };

        public IEnumerable<(string Name, string Value)> ToEntries(string key, string separator) =>
            Value.Split('|') is { Length: > 1 } items
                ? items.Select((item, index) => ($"{key}{separator}{index}", item))
                : [(Rename(key), Value)];
    }
}
