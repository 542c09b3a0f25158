using Doozer.Cli.CommandLine;
using Orleans.Doozer;
using Orleans.Doozer.Operations.Streams;

namespace Doozer.Cli.Streams;

/// <summary>Reads the files of the stream providers that the caller may see, and decrypts them if it has their keys.</summary>
internal sealed class StreamScanner(IDoozer doozer, VerbContext context)
{
    private readonly HashSet<string> missingKeys = [];

    /// <summary>Gets why the first value that could not be decoded has failed, or null.</summary>
    internal string? DecodingProblem { get; private set; }

    /// <summary>Gets the number of providers that were searched.</summary>
    internal int Providers { get; private set; }

    /// <summary>Returns all streams of the selected providers. Each provider is read at one revision.</summary>
    internal async Task<List<StreamReport>> ScanAsync(StreamSelector selector, CancellationToken cancellationToken)
    {
        var survey = new StreamSurvey(Decode, context.Console.Time.GetUtcNow());

        // A node denies a glob that exceeds a token's permissions, but lists the directories that lead to its files.
        foreach (string service in await ListAsync(OrleansFiles.Streams, selector.Service, cancellationToken))
        {
            foreach (string root in await ListAsync(service, selector.Provider, cancellationToken))
            {
                Providers++;
                await foreach (DoozerEntry file in doozer.WalkAsync($"{root}/**", default, cancellationToken))
                {
                    survey.Add(file);
                }
            }
        }

        return survey.Finish();
    }

    /// <summary>Reads a batch with its events, or returns null if it has left its place since the scan.</summary>
    internal async Task<BatchDetails?> ReadAsync(SelectedBatch selected, CancellationToken cancellationToken)
    {
        DoozerEntry? record = null;
        if (selected.Batch.Records is [.., var newest])
        {
            record = await doozer.GetAsync(newest, default, cancellationToken);
        }

        DoozerEntry? file = await doozer.GetAsync(selected.Batch.Path, default, cancellationToken);
        return file is null ? null : new(selected, file, record, Decode);
    }

    private ReadOnlyMemory<byte>? Decode(DoozerEntry file)
    {
        if (!ValueCodec.IsEncoded(file.Value.Span))
        {
            return file.Value;
        }

        // An exception for each batch of a large backlog would take seconds.
        if (missingKeys.Count > 0 && FindKeyId(file) is { } known && missingKeys.Contains(known))
        {
            return null;
        }

        try
        {
            return context.Codec.Decode(file.Path, file.Value);
        }
        catch (ValueCodecException exception)
        {
            DecodingProblem ??= exception.Message;
            if (FindKeyId(file) is { } id && LacksKey(id))
            {
                missingKeys.Add(id);
            }

            return null;
        }
    }

    private static string? FindKeyId(DoozerEntry file)
    {
        try
        {
            return ValueCodec.FindKeyId(file.Path, file.Value.Span);
        }
        catch (ValueCodecException)
        {
            // The file is damaged, which decoding it reports.
            return null;
        }
    }

    private bool LacksKey(string id)
    {
        try
        {
            return !context.Codec.HasKey(id);
        }
        catch (ValueCodecException)
        {
            // The key file is unreadable, which DecodingProblem reports.
            return true;
        }
    }

    private async Task<List<string>> ListAsync(string directory, string? only, CancellationToken cancellationToken)
    {
        try
        {
            IReadOnlyList<string> names = await doozer.ListAsync(directory, default, cancellationToken);
            IEnumerable<string> selected = names.Where(name => only is null || DoozerPath.Unescape(name) == only);
            return [.. selected.Select(name => $"{directory}/{name}")];
        }
        catch (DoozerException exception) when (exception.Code is DoozerErrorCode.NoEntry or DoozerErrorCode.NotDirectory)
        {
            return [];
        }
    }
}
