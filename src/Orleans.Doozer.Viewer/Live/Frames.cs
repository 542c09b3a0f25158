using System.Text.Json.Serialization;
using Orleans.Doozer.Viewer.Api;

namespace Orleans.Doozer.Viewer.Live;

/// <summary>Any message that a page can send. README.md lists the fields of each message type.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Skip)]
internal sealed record PageMessage(
    string? Type, string? Id, string? Glob, long? From, string? Mode, string[]? Directories, string[]? On, bool? Values,
    bool? IgnoreCase, string? Text);

internal sealed record StateFrame(string Type, string State, long Revision, long OldestRevision, long Behind);

/// <summary>The changed entries of one directory. If there are too many, <c>Many</c> is set and they are omitted.</summary>
internal sealed record DirectoryChange(string Directory, int Count, bool? Many, IReadOnlyList<TreeEntry>? Entries);

internal sealed record TreeFrame(string Type, long Next, long At, IReadOnlyList<DirectoryChange> Changes);

internal sealed record EventsFrame(string Type, string Id, long Next, long At, IReadOnlyList<EventInfo> Events);

internal sealed record SkippedFrame(string Type, string Id, long From, long Next);

internal sealed record TooLateFrame(string Type, string? Id, long Oldest, long Revision);

internal sealed record ErrorFrame(string Type, string? Id, string Code, string Message);
