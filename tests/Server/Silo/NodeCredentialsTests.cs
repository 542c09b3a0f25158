using System.Net;
using Orleans.Doozer.Security;
using Orleans.Doozer.Server;

namespace Doozer.Silo.Tests;

/// <summary>Tests that a node with any credentials leaves no port open to clients without them.</summary>
public sealed class NodeCredentialsTests
{
    private const string Starts = "starts";
    private const string ClosesGateway = "closes its gateway";
    private const string Password = "DOOZER_ROSECRET alone";
    private const string OrleansPorts = "the Orleans ports";
    private const string Register = "the membership register";
    private const string Endpoints = "the endpoints";

    private static readonly ClusterIdentity Secret = ClusterIdentity.FromSecret(ClusterSecret.Create());

    /// <summary>The credentials of the client port and the web UI, in the order of each row's outcomes.</summary>
    private static readonly string[] Credentials = ["", "ro", "rw", "rw ro", "secret", "secret ro", "secret rw", "secret rw ro"];

    [Theory]
    [InlineData("doozerd", "client", Starts, Password, ClosesGateway, ClosesGateway, Starts)]
    [InlineData("doozerd", "client web", Starts, Password, ClosesGateway, ClosesGateway, Starts)]
    [InlineData("silo", "client", Starts, OrleansPorts, OrleansPorts, OrleansPorts, OrleansPorts)]
    [InlineData("silo", "web", Starts, OrleansPorts, OrleansPorts, OrleansPorts, OrleansPorts)]
    [InlineData("silo register", "client", Starts, OrleansPorts, OrleansPorts, OrleansPorts, OrleansPorts)]
    [InlineData("silo register", "web", Starts, OrleansPorts, OrleansPorts, OrleansPorts, OrleansPorts)]
    [InlineData("silo tls", "client", Endpoints, Endpoints, Endpoints, Starts, Starts)]
    [InlineData("silo tls", "web", Endpoints, Starts, Starts, Starts, Starts)]
    [InlineData("silo register tls", "client", Register, Register, Register, Register, Register)]
    [InlineData("silo register tls", "web", Register, Register, Register, Register, Register)]
    [InlineData("silo register secret", "client", Endpoints, Endpoints, Endpoints, Starts, Starts)]
    [InlineData("silo register secret", "web", Endpoints, Starts, Starts, Starts, Starts)]
    [InlineData("silo register secret tls", "client", Endpoints, Endpoints, Endpoints, Starts, Starts)]
    [InlineData("silo register secret tls", "web", Endpoints, Starts, Starts, Starts, Starts)]
    [InlineData("silo register tls", "", Starts, Starts, Starts, Starts, Starts)]
    public void Start_ByHostAndCredentials_LeavesNoPortOpenUnlessInsecure(
        string host, string ports, string none, string readOnly, string readWrite, string both, string secret)
    {
        string[] outcomes = [none, readOnly, readWrite, both, secret, secret, secret, secret];
        foreach (var (credentials, expected) in Credentials.Zip(outcomes))
        {
            var node = Create(host.Split(' '), ports.Split(' '), credentials.Split(' '));
            var insecure = node with { AcceptsInsecure = true };

            Assert.True(Decide(node).Contains(expected, StringComparison.Ordinal), $"[{credentials}]: {Decide(node)}");
            Assert.Equal(Starts, Decide(insecure));
            Assert.Equal(expected != Starts, SecurityWarnings.Of(insecure, TimeProvider.System).Any());
            if (host != "doozerd" && ports == "client")
            {
                Assert.Equal(Decide(node), Decide(Create(host.Split(' '), ["client", "web"], credentials.Split(' '))));
            }
        }
    }

    private static string Decide(NodeSettings node) =>
        NodeCredentials.FindRefusal(node) ?? (NodeCredentials.ClosesGateway(node) ? ClosesGateway : Starts);

    private static NodeSettings Create(string[] host, string[] ports, string[] credentials)
    {
        var address = new IPEndPoint(IPAddress.Loopback, 1);
        return new(new("node", 1), ports.Contains("client") ? address : null)
        {
            Web = ports.Contains("web") ? new(new("node", 2), address, IsDefault: false, AllowRemote: false, []) : null,
            Protection = host.Contains("silo") ? new(host.Contains("register"), host.Contains("tls")) : null,
            OrleansIdentity = host.Contains("secret") ? Secret : null,
            Identity = credentials.Contains("secret") ? Secret : null,
            ReadWriteSecret = credentials.Contains("rw") ? "rw" : "",
            ReadOnlySecret = credentials.Contains("ro") ? "ro" : "",
        };
    }
}
