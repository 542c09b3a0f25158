using System.ComponentModel;
using Google.Protobuf;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore.Protocol;

namespace Orleans.Doozer.KeyStore;

/// <summary>Snapshots as bytes: a sequence of chunks that can be written, sent and read one at a time
/// (snapshots.proto).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SnapshotCodec
{
    /// <summary>The smallest chunk that may be asked for.</summary>
    public const int ChunkBytesMin = 64;

    /// <summary>The approximate size of an encoded request result.</summary>
    public const int RequestBytes = 48;

    // The approximate size of an encoded file, apart from its path and value.
    private const int FileBytes = 24;

    private const uint FirstVersion = StoreFormat.First;
    private const uint StampedVersion = StoreFormat.Stamps;
    private const uint VersionedVersion = StoreFormat.Versions;

    /// <summary>
    /// Lazily encodes a state, with the voter configurations known after its slot, into chunks of at most
    /// <paramref name="chunkBytes"/>. It may run on any thread while the store keeps changing.
    /// </summary>
    /// <remarks>
    /// The state's checksum is verified before the last chunk. <paramref name="verify"/> receives the recomputed sum minus the
    /// maintained one, which is normally 0, and throws unless the snapshot may be completed.
    /// </remarks>
    /// <exception cref="InvariantViolationException">The checksum is wrong, and there is no handler.</exception>
    public static IEnumerable<byte[]> Encode(
        CapturedState state, IReadOnlyList<ConfigurationChange> configurations, int chunkBytes = 1 << 20,
        Action<ulong>? verify = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(chunkBytes, ChunkBytesMin);
        var records = Records(state, configurations, verify);
        return new LazyChunks(EncodeLazily(records, chunkBytes), EstimateSize(state.View, state.Requests.Count));
    }

    /// <summary>Decodes a snapshot, in the layout that suits a state machine with <paramref name="options"/>, if given.</summary>
    /// <exception cref="InvariantViolationException">The chunks are not exactly those of one snapshot in order.</exception>
    public static StoreSnapshot Decode(IEnumerable<byte[]> chunks, StateMachineOptions? options = null)
    {
        using var enumerator = chunks.GetEnumerator();
        var reader = new ChunkReader(enumerator);
        var header = ReadHeader(reader);
        var configurations = ReadConfigurations(header);

        // Neither collection may be one large array. The garbage collector keeps a discarded state's memory for small objects, so
        // a node that replaces its state can fail to allocate that array while most of its heap is free.
        var requestPages = ReadRequests(reader, header).Chunk(RequestPage.Length).ToList();
        var leased = new LinkedList<KeyValuePair<string, StoredFile>>();
        var view = ReadFiles(reader, header, leased, packs: options?.Defragments(header.Files) ?? false);
        if (header.Version == VersionedVersion)
        {
            view = view.With(VersionState.Of(VersionCodec.Decode(reader, header, view)));
        }

        reader.Finish();
        return new(
            view, header.TimeMs, leased, header.ChainHash, requestPages.SelectMany(page => page), new(header.ForgottenSlot),
            header.RequestLimit, configurations);
    }

    /// <summary>Reads a snapshot's file count and the total size of its paths, values and versions from the header.</summary>
    /// <exception cref="InvariantViolationException">The header is invalid.</exception>
    public static (long Files, long Bytes) ReadSize(IEnumerable<byte[]> chunks)
    {
        using var enumerator = chunks.GetEnumerator();
        var header = ReadHeader(new ChunkReader(enumerator));
        return (header.Files, header.SizeBytes + header.VersionBytes);
    }

    /// <summary>Estimates the size of a snapshot with the given number of request results.</summary>
    public static long EstimateSize(StoreView view, long requests) =>
        view.SizeBytes + (view.FileCount * FileBytes) + view.VersionBytes + (requests * RequestBytes);

    /// <summary>Computes the drift of a state's checksum as <see cref="Encode"/> does, without producing chunks.</summary>
    internal static ulong FindDrift(CapturedState state)
    {
        ulong found = 0;

        // The enumeration reports the drift after its last record.
        _ = Records(state, [], drift => found = drift).LongCount();
        return found;
    }

    private static IEnumerable<byte[]> EncodeLazily(IEnumerable<IMessage> records, int chunkBytes)
    {
        var writer = new ChunkWriter(chunkBytes);
        foreach (var record in records)
        {
            writer.Add(record);
            while (writer.TryTake(out var chunk))
            {
                yield return chunk;
            }
        }

        yield return writer.Finish();
    }

    // One message is reused for all records of a kind, of which there may be millions. Each is written before the next is read.
    // A value is hashed after it was written, so that damage between the two steps cannot pass.
    private static IEnumerable<IMessage> Records(
        CapturedState state, IReadOnlyList<ConfigurationChange> configurations, Action<ulong>? verify)
    {
        ulong sum = 0;
        var versions = state.View.Versions.Table;
        yield return CreateHeader(state, versions, configurations);
        var row = new SnapshotRequest();
        foreach (var request in state.Requests.Entries)
        {
            (row.ClientLow, row.ClientHigh) = CommandCodec.ToHalves(request.Key.Client);
            row.Sequence = request.Key.Sequence;
            row.Slot = request.Slot.Value;
            row.Error = (int)request.Outcome.Error;
            row.Revision = request.Outcome.Revision.Value;
            row.TimeMs = request.Outcome.TimeMs;
            yield return row;
            sum += StateChecksum.OfRequest(request);
        }

        var file = new SnapshotFile();
        foreach (var (path, stored) in new WalkPlan(state.Selection).Walk(state.View.Root, null))
        {
            (file.Path, file.Revision, file.Lease) = (path, stored.Revision.Value, stored.Lease.Value);
            file.Value = UnsafeByteOperations.UnsafeWrap(stored.Value);
            file.TimeMs = stored.Stamp.TimeMs;
            (file.Author, file.AuthorName) = state.Authors is null
                ? (0, state.View.Authors.Names.Find(stored.Stamp, stored.Revision) ?? "")
                : (stored.Stamp.Author, "");
            yield return file;
            sum += StateChecksum.OfFile(path, stored);
        }

        foreach (var record in versions.IsActive ? VersionCodec.Encode(versions, AddVersion) : [])
        {
            yield return record;
        }

        // A selection of the files has no checksum of its own.
        var drift = sum - state.Requests.Checksum - state.View.FileChecksum - versions.Index.Checksum;
        if (state.Selection.Pattern == Glob.Everything.Pattern)
        {
            Invariant.Require(
                drift == 0 || verify is not null, $"the state at revision {state.Revision} does not match its checksum");
            verify?.Invoke(drift);
        }

        void AddVersion(VersionedChange change) => sum += StateChecksum.OfVersion(change.Path, change.Revision, change.Previous);
    }

    private static SnapshotHeader CreateHeader(
        CapturedState state, VersionTable versions, IReadOnlyList<ConfigurationChange> configurations)
    {
        var filesVersion = state.IsStamped ? StampedVersion : FirstVersion;
        var header = new SnapshotHeader
        {
            Version = versions.IsActive ? VersionedVersion : filesVersion,
            VersionBytes = versions.Index.Bytes,
            Slot = state.Slot.Value,
            Revision = state.Revision.Value,
            ChainHash = state.ChainHash,
            Files = state.View.FileCount,
            SizeBytes = state.View.SizeBytes,
            Requests = state.Requests.Count,
            RequestLimit = state.RequestLimit,
            ForgottenSlot = state.Requests.Forgotten.Value,
            TimeMs = state.TimeMs,
            LastAuthor = state.Authors?.Last ?? 0,
        };
        foreach (var author in state.Authors?.List ?? [])
        {
            header.Authors.Add(new SnapshotAuthor { Name = author.Name, Since = author.Since.Value });
        }

        foreach (var change in configurations)
        {
            var row = new SnapshotConfiguration { From = change.From.Value };
            foreach (var voter in change.Configuration.Voters)
            {
                row.Voters.Add(voter.Value);
            }

            header.Configurations.Add(row);
        }

        return header;
    }

    private static SnapshotHeader ReadHeader(ChunkReader reader)
    {
        var header = reader.Read(SnapshotHeader.Parser);
        ChunkReader.Require(
            header.Version is StoreFormat.Legacy or FirstVersion or StampedVersion or VersionedVersion,
            $"it has version {header.Version}, but this node reads version {VersionedVersion}; upgrade it");
        ChunkReader.Require(
            header is { Slot: >= 0, Revision: >= 0, Files: >= 0, RequestLimit: > 0 }
            && header.Requests >= 0 && header.Requests <= header.RequestLimit
            && header.TimeMs is >= 0 and <= StoreTime.MaxMs
            && header.LastAuthor >= 0 && header.LastAuthor <= header.Authors.Count && header.Authors.Count <= AuthorTable.MaxAuthors
            && header.Authors.All(author => AuthorName.IsValidInLog(author.Name)),
            "its header is invalid");
        return header;
    }

    private static List<ConfigurationChange> ReadConfigurations(SnapshotHeader header)
    {
        var configurations = new List<ConfigurationChange>();
        foreach (var row in header.Configurations)
        {
            var voters = new List<NodeId>();
            foreach (var text in row.Voters)
            {
                ChunkReader.Require(NodeId.TryParse(text, out var voter), $"'{text}' is not a valid node id");
                voters.Add(voter);
            }

            configurations.Add(new(new(row.From), new(voters)));
        }

        return configurations;
    }

    private static IEnumerable<RequestEntry> ReadRequests(ChunkReader reader, SnapshotHeader header)
    {
        for (var i = 0; i < header.Requests; i++)
        {
            var row = reader.Read(SnapshotRequest.Parser);
            var key = new RequestKey(CommandCodec.FromHalves(row.ClientLow, row.ClientHigh), row.Sequence);
            var outcome = new CommandOutcome((DoozerErrorCode)row.Error, new(row.Revision), Duplicate: false);
            yield return new(key, new(row.Slot), outcome with { TimeMs = row.TimeMs });
        }
    }

    private static StoreView ReadFiles(
        ChunkReader reader, SnapshotHeader header, ICollection<KeyValuePair<string, StoredFile>> leased, bool packs)
    {
        var known = header.Authors.Select(author => new KnownAuthor(author.Name, new(author.Since)));
        var authors = new AuthorTable(new AuthorNames([.. known], header.LastAuthor));
        var builder = new TreeBuilder(authors, packs);
        for (var i = 0L; i < header.Files; i++)
        {
            var row = reader.Read(SnapshotFile.Parser);
            ChunkReader.Require(
                DoozerPath.IsValid(row.Path) && row.Path.Length > 1 && row.Revision > 0 && row.Revision <= header.Revision,
                $"the file '{row.Path}' at revision {row.Revision} is invalid");
            ChunkReader.Require(
                row.TimeMs is >= 0 and <= StoreTime.MaxMs && row.Author >= 0 && row.Author <= header.Authors.Count,
                $"the time or author of '{row.Path}' is invalid");
            var stamp = new Stamp(row.TimeMs, row.AuthorName.Length == 0 ? row.Author : authors.AddFromBackup(row.AuthorName));
            var file = new StoredFile(row.Value.Span, new(row.Revision), new(row.Lease), stamp);
            builder.Add(row.Path, file);
            if (!file.Lease.IsNone || LeaseId.IsBelowDirectory(row.Path))
            {
                leased.Add(new(row.Path, file));
            }
        }

        ChunkReader.Require(builder.SizeBytes == header.SizeBytes, "the size of its files does not match its header");
        return builder.Build(new(header.Revision), new(header.Slot));
    }
}
