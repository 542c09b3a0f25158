using Google.Protobuf;
using Orleans.Doozer.KeyStore.Protocol;

namespace Orleans.Doozer.KeyStore;

/// <summary>The <see cref="VersionTable"/> as the last records of a snapshot (snapshots.proto).</summary>
internal static class VersionCodec
{
    /// <summary>Lazily encodes a table. Equal tables produce equal records.</summary>
    /// <param name="table">The table.</param>
    /// <param name="written">Receives each change after its record has been consumed.</param>
    public static IEnumerable<IMessage> Encode(VersionTable table, Action<VersionedChange> written)
    {
        yield return new SnapshotVersions
        {
            List = ByteString.CopyFrom(table.List.Encode()),
            Floors = { table.List.Directories.Select(directory => ToRecord(table.Floors[directory.Path])) },
            AgeMs = table.Clock.AgeMs,
            TimeMs = table.Clock.TimeMs,
            Gaps = { table.Gaps.Select(gap => new SnapshotGap { After = gap.After.Value, Before = gap.Before.Value }) },
            Children = table.Index.Children.Count,
        };
        foreach (var child in table.Index.Children.Values)
        {
            yield return new SnapshotChild { Path = child.Path, Floor = ToRecord(child.Floor), Changes = child.Changes.Count };
            foreach (var change in child.Changes)
            {
                yield return ToRecord(change);
                written(change);
            }
        }
    }

    /// <summary>Decodes the table of the snapshot with the given header and files.</summary>
    public static VersionTable Decode(ChunkReader reader, SnapshotHeader header, StoreView files)
    {
        var row = reader.Read(SnapshotVersions.Parser);
        ChunkReader.Require(
            VersionList.TryParse(row.List.Span, out var list, out _) && list.Directories.Length == row.Floors.Count,
            "its list of versioned directories is invalid");
        var index = VersionIndex.Empty;
        for (var i = 0; i < row.Children; i++)
        {
            index = ReadChild(reader, header, files, list, index);
        }

        ChunkReader.Require(index.Bytes == header.VersionBytes, "the size of its versions does not match its header");
        var floors = list.Directories.Zip(row.Floors, (directory, floor) => KeyValuePair.Create(directory.Path, ToFloor(floor)));
        return new()
        {
            List = list,
            Floors = VersionTable.Empty.Floors.AddRange(floors),
            Index = index,
            Rules = VersionRules.Of(files),
            Clock = new(row.AgeMs, row.TimeMs),
            Gaps = [.. row.Gaps.Select(gap => new RevisionGap(new(gap.After), new(gap.Before)))],
        };
    }

    private static VersionIndex ReadChild(
        ChunkReader reader, SnapshotHeader header, StoreView files, VersionList list, VersionIndex index)
    {
        var child = reader.Read(SnapshotChild.Parser);
        ChunkReader.Require(
            child.Floor is not null && ChildOf(child.Path) == child.Path && !index.Children.ContainsKey(child.Path),
            $"the versions of '{child.Path}' are invalid");
        var changes = new List<VersionedChange>();
        for (var last = 0L; changes.Count < child.Changes; last = changes[^1].Revision.Value)
        {
            var row = reader.Read(SnapshotChange.Parser);
            ChunkReader.Require(
                ChildOf(row.Path) == child.Path && row.Revision > last && IsValid(row, header),
                $"the version of '{row.Path}' at revision {row.Revision} is invalid");
            changes.Add(ToChange(row, files));
        }

        return index.Add(new(list.Find(child.Path)!.Path, child.Path, ToFloor(child.Floor)), changes);

        string? ChildOf(string path) => DoozerPath.IsValid(path) ? list.Find(path)?.ChildOf(path) : null;
    }

    private static bool IsValid(SnapshotChange row, SnapshotHeader header) =>
        row.Revision <= header.Revision
        && IsValidStamp(row.TimeMs, row.AuthorName)
        && (row.Previous is not { } previous
            || (previous.Revision > 0 && previous.Revision < row.Revision && IsValidStamp(previous.TimeMs, previous.AuthorName)));

    private static bool IsValidStamp(long timeMs, string author) =>
        timeMs is >= 0 and <= StoreTime.MaxMs && (author.Length == 0 || AuthorName.IsValidInLog(author));

    private static SnapshotFloor ToRecord(VersionFloor floor) => new() { Revision = floor.Revision.Value, TimeMs = floor.TimeMs };

    private static VersionFloor ToFloor(SnapshotFloor row) => new(new(row.Revision), row.TimeMs);

    private static SnapshotChange ToRecord(VersionedChange change) => new()
    {
        Path = change.Path,
        Revision = change.Revision.Value,
        TimeMs = change.TimeMs,
        AuthorName = change.Author ?? "",
        AgeMs = change.AgeMs,
        Previous = change.Previous is not { } file ? null : new()
        {
            Revision = file.Revision.Value,
            Value = UnsafeByteOperations.UnsafeWrap(file.Value),
            TimeMs = file.TimeMs,
            AuthorName = file.Author ?? "",
        },
    };

    private static VersionedChange ToChange(SnapshotChange row, StoreView files)
    {
        var previous = row.Previous is not { } file ? null : new DoozerEntry(row.Path, file.Value.Memory, new(file.Revision))
        {
            TimeMs = file.TimeMs,
            Author = NameOrNull(file.AuthorName),
        };
        return new(row.Path, new(row.Revision), previous)
        {
            TimeMs = row.TimeMs,
            Author = NameOrNull(row.AuthorName),
            AgeMs = row.AgeMs,
            IsDeletion = !FileTree.Find(files.Root, row.Path, out _).File.IsPersistent,
        };
    }

    private static string? NameOrNull(string name) => name.Length == 0 ? null : name;
}
