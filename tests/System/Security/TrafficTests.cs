using System.Text;
using Google.Protobuf;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.SystemTests;

/// <summary>Checks what an eavesdropper can read in the traffic of a cluster and its clients.</summary>
public sealed class TrafficTests
{
    // This marker is part of a path and a value, and no other program sends it.
    private const string Marker = "a-word-that-nobody-else-says-7f3a91c2";

    [SkippableTheory]
    [Trait(Tier.Name, Tier.Ci)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Eavesdropper_OnTheNetwork_ReadsPathsAndValuesOnlyWithoutSecret(bool hasSecret)
    {
        Skip.IfNot(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "capturing packets needs root on Linux");

        var secret = hasSecret ? ClusterSecret.Create() : null;
        var data = Directory.CreateTempSubdirectory("doozer-traffic-");
        var ports = TestPorts.TakeForDoozerd(2);
        await using var first = new DoozerdProcess(ports[0], null, Path.Combine(data.FullName, "0"));
        await using var second = new DoozerdProcess(ports[1], ports[0], Path.Combine(data.FullName, "1"));
        await using var tap = new PacketCapture(Encoding.ASCII.GetBytes(Marker));
        foreach (var node in new[] { first, second })
        {
            node.Environment["DOOZER_SECRET"] = secret ?? "";
            await node.StartAsync();
        }

        await UseAsync(first, second, secret);
        var heard = (await tap.EndAsync()).Intersect(ports.SelectMany(port => new[] { port, port + PortProbe.Silo, port + PortProbe.Gateway })).Order();

        Assert.True(tap.Packets > 100);
        if (hasSecret)
        {
            Assert.Empty(heard);
        }
        else
        {
            // The capture finds the marker on the client port that was used, on the silo ports, and on the gateway that the
            // Orleans clients chose.
            Assert.Contains(first.Port, heard);
            Assert.Contains(heard, port => ports.Contains(port - PortProbe.Silo));
            Assert.Contains(heard, port => ports.Contains(port - PortProbe.Gateway));
        }

        data.Delete(recursive: true);
    }

    /// <summary>Writes, reads and watches through both transports until both nodes have the data.</summary>
    private static async Task UseAsync(DoozerdProcess first, DoozerdProcess second, string? secret)
    {
        const string Path = $"/{Marker}/file";
        var settings = new IdentitySettings { Secret = secret };
        await using var client = DoozerClient.Connect(first.Uri, new() { Identity = settings });
        await client.SetAsync(Path, Marker, Revision.Clobber);
        using var connection = await WireConnection.OpenAsync(first.Address, CancellationToken.None, settings.Open());
        await connection.CallAsync(new() { Verb = DoozerVerb.Set, Path = Path, Value = ByteString.CopyFromUtf8(Marker), Rev = -1 }, CancellationToken.None);
        await using var other = DoozerClient.Connect(second.Uri, new() { Identity = settings });
        Assert.Equal(Marker, (await other.GetAsync(Path))!.Text);
    }
}
