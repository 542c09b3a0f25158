using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.SystemTests;

/// <summary>
/// A node with a secret, for authenticated and unauthenticated clients. It listens on all addresses and advertises a name.
/// </summary>
public sealed class PrivateNode : IAsyncLifetime
{
    public string Secret { get; } = ClusterSecret.Create();

    /// <summary>Gets the file that contains the node's secret.</summary>
    public string SecretFile { get; } = Path.GetTempFileName();

    internal DoozerdProcess Node { get; } = Create(TestPorts.TakeForDoozerd(1)[0]);

    public async Task InitializeAsync()
    {
        await File.WriteAllTextAsync(SecretFile, Secret);
        Node.Environment["DOOZER_SECRET_FILE"] = SecretFile;
        await Node.StartAsync();
    }

    public async Task DisposeAsync()
    {
        await Node.DisposeAsync();
        File.Delete(SecretFile);
    }

    /// <summary>Makes the node accept exactly these secrets, and waits until they take effect.</summary>
    internal async Task AcceptAsync(params string[] secrets)
    {
        // The file is replaced atomically, so the node never reads a partial one.
        await File.WriteAllLinesAsync(SecretFile + ".new", secrets);
        File.Move(SecretFile + ".new", SecretFile, overwrite: true);

        // A caller that presents the last secret first is accepted only after the node has loaded that secret too.
        var caller = string.Join('\n', Enumerable.Reverse(secrets));
        await Wait.UntilAsync(async () => await IsAcceptedAsync(Node, caller) && (secrets.Contains(Secret) || !await IsAcceptedAsync(Node, Secret)), "the node has reloaded its secrets");
    }

    /// <summary>Checks whether a node accepts a client with these secrets.</summary>
    internal static async Task<bool> IsAcceptedAsync(DoozerdProcess node, string secrets)
    {
        try
        {
            using var connection = await WireConnection.OpenAsync(node.Address, CancellationToken.None, ClusterIdentity.FromSecret(secrets));
            return !(await connection.CallAsync(new() { Verb = DoozerVerb.Revision }, CancellationToken.None)).HasErrCode;
        }
        catch (Exception exception) when (exception is NotAdmittedException or ConnectionLostException)
        {
            return false;
        }
    }

    private static DoozerdProcess Create(int port) => new("localhost", port, ["-l", $"0.0.0.0:{port}", "--advertise", "localhost", "-w", "false", "--memory"]);
}

/// <summary>These tests share one node, because starting it takes longer than most of them.</summary>
[CollectionDefinition(Name)]
public sealed class PrivateTests : ICollectionFixture<PrivateNode>
{
    public const string Name = "private";
}
