using System.Text.Json;
using System.Text.Json.Serialization;
using Doozer.Cli.Calls;
using Doozer.Cli.Cluster;
using Doozer.Cli.CommandLine;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Operations.Space;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer du</c></summary>
internal sealed class DuCommand : Verb
{
    private static readonly VerbOption<bool> Json = VerbOption.Flag("--json");
    private static readonly VerbOption<long?> Limit = VerbOption.Integer("--limit", 1, 1000);

    internal override string Name => "du";

    internal override string Arguments => "[path]";

    internal override string Summary => "show what uses the space, largest first";

    internal override IEnumerable<string> Synonyms => ["df", "size", "space"];

    internal override string Details => """
        Prints the size and the number of files of each entry of the directory [path]
        (default /), largest first. A size counts paths and values. The exit code is 3 if
        there are no files. 'doozer status' shows how full the store is.

        Below /grain and /reminder, it prints one line for each grain type, with a glob of
        that type's files. Pass the glob to 'doozer du' to find the largest grains, or to
        'doozer delall' to delete them.

        With an access token, only the files that it may read are counted.

          --json     print a JSON document, with sizes in bytes
          --limit N  print the N largest entries (default 50, at most 1000)

        """;

    internal override int ArgumentsMax => 1;

    internal override IEnumerable<VerbOption> OwnOptions => [Json, Limit];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        string text = context.Arguments.ElementAtOrDefault(0) ?? DoozerPath.Root;
        string path = text.AsSpan().ContainsAny('*', '?') ? text : VerbContext.DirectoryOf(text, Name);
        using Session session = await context.OpenSessionAsync(cancellationToken);
        var request = new Request
        {
            Verb = DoozerVerb.Space,
            Rev = await context.GetRevisionAsync(session, cancellationToken),
            Value = new SpaceCall { Path = path, Limit = (int)(context.Get(Limit) ?? 0) }.ToByteString(),
        };
        Response response = await session.ReadAsync(request, cancellationToken, ServerError.UnknownVerb);
        if (response.HasErrCode)
        {
            throw Session.TooOld("'doozer du'");
        }

        SpaceAnswer answer = SpaceAnswer.Parser.ParseFrom(response.Value);
        if (answer.Partial)
        {
            context.Console.WriteError("doozer: only the files that the access token may read are counted");
        }

        if (context.Get(Json))
        {
            var document = SpaceDocument.Of(path, request.Rev, answer);
            context.Output.Write(JsonSerializer.Serialize(document, SpaceJson.Default.SpaceDocument) + "\n");
        }
        else if (answer.Files > 0)
        {
            context.Output.Write(Format(answer));
        }
        else
        {
            context.Console.WriteError($"No such file or directory: {path}");
        }

        return answer.Files > 0 ? ExitCode.Success : ExitCode.NoFile;
    }

    private static string Format(SpaceAnswer answer)
    {
        string[] typeColumn = answer.Groups.Any(group => group.HasGrainType) ? ["TYPE"] : [];
        TextTable table = new TextTable(["SIZE", "SHARE", "FILES", .. typeColumn, "PATH"]).Numeric("SIZE", "SHARE", "FILES");
        foreach (SpaceGroup group in answer.Groups)
        {
            Add(group.Bytes, group.Files, group.GrainType, group.Directory ? group.Path + "/" : group.Path);
        }

        long omitted = answer.Files - answer.Groups.Sum(group => group.Files);
        if (omitted > 0)
        {
            Add(answer.Bytes - answer.Groups.Sum(group => group.Bytes), omitted, "", "others");
        }

        Add(answer.Bytes, answer.Files, "", "total");
        return table.ToString();

        void Add(long bytes, long files, string type, string path) => table.Add(
            [ByteSize.Format(bytes), $"{100.0 * bytes / answer.Bytes:0}%", $"{files}", .. typeColumn.Select(_ => type), path]);
    }
}

/// <summary>The source-generated serializer, which Native AOT requires.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true, NewLine = "\n")]
[JsonSerializable(typeof(SpaceDocument))]
internal sealed partial class SpaceJson : JsonSerializerContext;
