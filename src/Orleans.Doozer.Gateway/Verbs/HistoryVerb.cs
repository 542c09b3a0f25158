using Google.Protobuf;
using Orleans.Doozer.Gateway.Connections;
using Orleans.Doozer.Protocol;

namespace Orleans.Doozer.Gateway.Verbs;

/// <summary>Handles HISTORY, an extension of the original Doozer protocol.</summary>
internal static class HistoryVerb
{
    private const int ChangesMax = 1000;

    /// <summary>Returns the newest changes to files that match a glob, up to the request's revision if it has one.</summary>
    public static async Task<Response> RunAsync(ClientRequest request)
    {
        if (!GlobArgument.TryRead(request, isComplete: true, out var glob, out var refusal))
        {
            return refusal;
        }

        var newest = request.Message.HasRev ? new(request.Message.Rev) : (await request.ReadAsync(new(DoozerPath.Root))).Revision;
        if (newest > request.Session.Node.Current.Revision)
        {
            // As with a read, a lagging node first catches up to the revision that the client has seen.
            await request.WaitAsync(Glob.Everything.Pattern, newest);
        }

        var limit = request.Message.HasOffset ? Math.Clamp(request.Message.Offset, 1, ChangesMax) : ChangesMax;
        var (changes, more) = await request.Session.ReadHistoryAsync(glob.Pattern, newest.Next, limit);
        var answer = new HistoryAnswer { More = more };
        answer.Changes.AddRange(changes.Select(ToHistoryChange));
        return new() { Value = answer.ToByteString() };
    }

    private static HistoryChange ToHistoryChange(DoozerEvent change) =>
        new HistoryChange
        {
            Path = change.Path,
            Rev = change.Revision.Value,
            Flags = WaitVerb.FlagsOf(change.Kind),
            Len = change.Value.Length,
        }.With(change.Time, change.Author);
}
