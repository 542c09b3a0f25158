using System.Text.RegularExpressions;

namespace Orleans.Doozer.Runtime.Tests;

/// <summary>Keeps the layers of the larger projects. It reads the sources, because an assembly has no folders.</summary>
public sealed partial class LayerTests
{
    private static readonly string[] Layers =
        ["Common", "Journal", "Placement", "Paxos", "Directories", "Requests", "Node", "Grains", "Hosting"];

    private static readonly List<Source> Sources = Read(Path.Combine("src", "Orleans.Doozer.Runtime"));

    private static readonly string[] ClientLayers =
    [
        "Common", "Encodings", "Connection", "Routing", "Calls", "Transport", "Watching", "Locks", "DistributedLocks", "Recipes",
        "Activations", "States", "Erasure", "Health", "Configuration", "Discovery", "Jobs", "Membership", "Hosting",
    ];

    // The files beside the folders are the client's entry points, which belong to no layer.
    private static readonly List<Source> ClientSources =
        Read(Path.Combine("client", "Orleans.Doozer.Client")).FindAll(source => !Path.HasExtension(source.Folder));

    private static readonly string[] CliLayers =
    [
        "Bench", "Calls", "CommandLine", "Completion", "Locks", "Cluster", "Copies", "Secrets", "Checks", "Importing", "Jobs",
        "Streams", "Verbs",
    ];

    private static readonly List<Source> CliSources =
        Read(Path.Combine("client", "Doozer.Cli")).FindAll(source => !Path.HasExtension(source.Folder));

    [Theory]
    [InlineData("src/Orleans.Doozer.Server", "Settings Diagnostics Endpoints Replacement Lifecycle Embedding")]
    [InlineData("src/Orleans.Doozer.Clustering", "Protocol Storage Settings Transport Replica Identity Node Membership Hosting")]
    [InlineData("silo", "Native Threading Tuning Configuration Boot Recovery Lifecycle")]
    public void HostingLayers_EachFile_UsesOnlyItsOwnAndEarlierOnes(string project, string lowestFirst)
    {
        var layers = lowestFirst.Split(' ');
        var sources = Read(project).FindAll(source => !Path.HasExtension(source.Folder));

        Assert.Equal(layers.Order(), sources.Select(source => source.Folder).Distinct().Order());
        Assert.Empty(FindUpwardReferences(layers, sources));
    }

    [Fact]
    public void Folders_OfTheCli_AreItsLayers() =>
        Assert.Equal(CliLayers.Order(), CliSources.Select(source => source.Folder).Distinct().Order());

    [Fact]
    public void CliLayers_EachFile_UsesOnlyItsOwnAndEarlierOnes() => Assert.Empty(FindUpwardReferences(CliLayers, CliSources));

    [Fact]
    public void Folders_OfTheClient_AreItsLayers() =>
        Assert.Equal(ClientLayers.Order(), ClientSources.Select(source => source.Folder).Distinct().Order());

    [Fact]
    public void ClientLayers_EachFile_UsesOnlyItsOwnAndEarlierOnes() =>
        Assert.Empty(FindUpwardReferences(ClientLayers, ClientSources));

    [Fact]
    public void Folders_OfTheProject_AreTheLayers() =>
        Assert.Equal(Layers.Order(), Sources.Select(source => source.Folder).Distinct().Order());

    [Fact]
    public void Layers_EachFile_UsesOnlyItsOwnAndEarlierOnes() => Assert.Empty(FindUpwardReferences(Layers, Sources));

    [Fact]
    public void Layers_JournalUsesAReplica_IsDetected() => Assert.Equal(
        ["Journal/Wrong uses Paxos/ReplicaHost"],
        FindUpwardReferences(Layers, [.. Sources, new("Journal", "Wrong", "ReplicaHost host;")]));

    [Theory]
    [InlineData(@"\bnew ReplicaHost\(", "OpenStore")]
    [InlineData(@"\bnew OpenStore\(", "StoreFactory")]
    [InlineData(@"\bnew ReplicaRunner\(", "ReplicaHolder")]
    [InlineData(@"\b[Hh]older\.OpenAsync\(", "ReplicaActivation")]
    [InlineData(@"\bReplicaActivation\b", "KeyStoreGrain ReplicaActivation")]
    [InlineData(@"\bServiceLifecycleStage\b", "NodeStages")]
    public void Code_WithOneHome_AppearsOnlyThere(string pattern, string files)
    {
        var product = Sources.Concat(Read("silo")).Concat(Read(Path.Combine("src", "Orleans.Doozer.Server")))
            .Concat(Read(Path.Combine("src", "Orleans.Doozer.TestingHost")));

        Assert.Equal(
            files.Split(' '), product.Where(source => Regex.IsMatch(source.Code, pattern)).Select(source => source.Name).Order());
    }

    private static IEnumerable<string> FindUpwardReferences(string[] layers, List<Source> sources) =>
        from user in sources
        from name in TypeName().Matches(user.Code).Select(match => match.Value).Distinct()
        join type in sources.SelectMany(ListTypes) on name equals type.Name
        where Array.IndexOf(layers, type.Folder) > Array.IndexOf(layers, user.Folder)
        select $"{user.Folder}/{user.Name} uses {type.Folder}/{name}";

    private static IEnumerable<(string Folder, string Name)> ListTypes(Source source) =>
        Declaration().Matches(source.Code).Select(match => (source.Folder, match.Groups[1].Value));

    private static List<Source> Read(string project)
    {
        var root = Path.Combine(Programs.Root, project);
        return
        [
            .. from path in Directory.EnumerateFiles(root, "*.cs", SearchOption.AllDirectories)
               let folder = Path.GetRelativePath(root, path).Split(Path.DirectorySeparatorChar)[0]
               where folder is not ("bin" or "obj")
               select new Source(folder, Path.GetFileNameWithoutExtension(path), Prose().Replace(File.ReadAllText(path), "")),
        ];
    }

    [GeneratedRegex(@"(?m)^(?:public|internal)[\w ]*? (?:class|interface|enum|struct|record(?: struct| class)?) (\w+)")]
    private static partial Regex Declaration();

    // A member's name follows a dot, or precedes its value.
    [GeneratedRegex(@"(?<![\w.])[A-Z]\w+\b(?! *(?:\{ get|=>|= ))")]
    private static partial Regex TypeName();

    [GeneratedRegex(@"""(\\.|[^""\\\n])*""|//.*")]
    private static partial Regex Prose();

    private sealed record Source(string Folder, string Name, string Code);
}
