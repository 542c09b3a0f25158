using Orleans.Doozer.Operations.Streams;

namespace Orleans.Doozer.Viewer.Api.Streams;

/// <summary>Validates the parameters that select a provider, a stream or a batch.</summary>
internal static class StreamParameters
{
    /// <summary>Selects all streams of a service and a provider, either of which may be null.</summary>
    /// <exception cref="ViewerException">A name is empty.</exception>
    public static StreamSelector SelectProviders(string? service, string? provider)
    {
        // An unset variable in a script must not widen a command to all services.
        if (service is "" || provider is "")
        {
            throw ViewerException.BadRequest("the service or the provider is empty; send a name that GET /api/streams lists");
        }

        return StreamSelector.All with { Service = service, Provider = provider };
    }

    /// <exception cref="ViewerException">The parameters do not name one stream of one provider.</exception>
    public static StreamSelector SelectStream(string? service, string? provider, string? stream)
    {
        var name = IsShortened(stream) ? stream : StreamName.TryParse(stream ?? "");
        if (service is null || provider is null || name is null)
        {
            throw ViewerException.BadRequest(
                "no stream is selected; send the service, provider and stream of an entry of GET /api/streams");
        }

        return SelectProviders(service, provider) with { Stream = name };
    }

    /// <summary>Replaces a name that a reply has shortened by the whole name of its stream.</summary>
    public static StreamSelector Expand(StreamSelector selector, List<StreamReport> streams)
    {
        if (!IsShortened(selector.Stream))
        {
            return selector;
        }

        var match = streams.Find(stream => StreamReplies.ShortNameOf(stream.Stream) == selector.Stream);
        return match is null ? selector : selector with { Stream = match.Stream };
    }

    /// <exception cref="ViewerException">The path is not that of a batch.</exception>
    public static StreamPath RequireBatch(ServingNode serving, string? path)
    {
        var file = StoreReader.RequirePath(serving, path);
        return StreamPath.TryParse(file) is { IsRecord: false } batch
            ? batch
            : throw ViewerException.BadRequest($"{file} is not the path of a batch; send a path that GET /api/stream lists");
    }

    public static ViewerException Missing(StreamPath batch) =>
        ViewerException.NotFound(FailureHints.DescribeMissing(BatchReport.IdOf(batch.Name)));

    private static bool IsShortened(string? name) => name?.Contains(StreamReplies.HashMark, StringComparison.Ordinal) == true;
}
