using Google.Protobuf;
using Orleans.Doozer.Gateway.Connections;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Gateway.Verbs;

/// <summary>Handles WAIT.</summary>
internal static class WaitVerb
{
    /// <summary>Waits for the first matching change at or after a revision; 0 or less means 1. The path, value, revision and
    /// flags are always set, because the original Doozer clients use them without checking for presence.</summary>
    public static async Task<Response> WaitAsync(ClientRequest request)
    {
        if (!GlobArgument.TryRead(request, request.Message.HasRev, out var glob, out var refusal))
        {
            return refusal;
        }

        var change = await request.WaitAsync(glob.Pattern, new(Math.Max(request.Message.Rev, 1)));
        return new Response
        {
            Path = change.Path,
            Value = UnsafeByteOperations.UnsafeWrap(change.Value),
            Rev = change.Revision.Value,
            Flags = FlagsOf(change.Kind),
        }.With(change.Time, change.Author);
    }

    /// <summary>Returns the wire flags for a kind of change.</summary>
    public static int FlagsOf(DoozerEventKind kind) => kind switch
    {
        DoozerEventKind.Set => DoozerFlag.Set,
        DoozerEventKind.Delete => DoozerFlag.Delete,
        _ => 0,
    };

    /// <summary>Adds the time and the author of a change, if they are known.</summary>
    public static T With<T>(this T message, DateTimeOffset? time, string? author)
        where T : IChangeMetadata
    {
        if (time is { } known)
        {
            message.TimeMs = known.ToUnixTimeMilliseconds();
        }

        if (author is not null)
        {
            message.Author = author;
        }

        return message;
    }

    /// <summary>Adds the time, the author and the lease of a file, if it has them.</summary>
    public static T With<T>(this T message, DoozerStat file)
        where T : IFileMetadata => message.With(file.Time, file.Author).WithLease(file.Lease);

    /// <summary>Adds the lease or the deadline of an ephemeral file.</summary>
    public static T WithLease<T>(this T message, long lease)
        where T : IFileMetadata
    {
        if (lease != 0)
        {
            message.Lease = lease;
        }

        return message;
    }
}
