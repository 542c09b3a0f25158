using System.Globalization;
using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Data.Sqlite;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>
/// Converts a journal of format 3, whose votes are in <c>votes-*.log</c> files beside the database, to the current format.
/// </summary>
/// <remarks>
/// The new database is built in a subdirectory and replaces the old one with a single rename, so a crash leaves one whole
/// journal. The old database stays as <see cref="BackupName"/>, and the vote files are never changed. Batches, snapshots and
/// records are copied byte for byte: each node migrates on its own, and all must keep the same votes and the same hash of the
/// log.
/// </remarks>
internal sealed class Format3Migration
{
    public const long Format = 3;

    /// <summary>The name under which the old database is kept.</summary>
    public const string BackupName = "journal-format3.db";

    /// <summary>The subdirectory in which the new database is built.</summary>
    public const string WorkName = "migration";

    // Its text is "first-last-end": the numbers of the vote files, and the length that the last one has at least.
    private const string VoteFilesRecord = JournalRecords.Reserved + "votes";
    private const ulong VoteFileMagic = 0x31_65_74_6F_56_7A_6F_44;
    private const int VoteAlignment = 8;
    private const int ChunksPerCommit = 32;
    private static readonly int FileHeaderBytes = Marshal.SizeOf<FileHeader>();
    private static readonly int VoteHeaderBytes = Marshal.SizeOf<VoteHeader>();

    private readonly string _directory;
    private readonly SqliteReader _old;
    private readonly SqliteStorage _new;
    private readonly Action? _stepDone;
    private readonly Dictionary<int, string> _stores = [];

    private Format3Migration(string directory, SqliteReader old, SqliteStorage target, Action? stepDone) =>
        (_directory, _old, _new, _stepDone) = (directory, old, target, stepDone);

    /// <summary>Migrates the journal in a directory if it has format 3. The caller holds the directory's lock.</summary>
    /// <param name="directory">The data directory.</param>
    /// <param name="stepDone">Called after each step that changes a file, so that tests can capture what a crash leaves.</param>
    /// <returns>Whether the journal was migrated.</returns>
    /// <exception cref="JournalException">The old journal is damaged. It keeps its format.</exception>
    public static bool Run(string directory, Action? stepDone = null)
    {
        if (!JournalFile.Exists(directory))
        {
            return false;
        }

        var work = Path.Combine(directory, WorkName);
        using (var old = JournalDatabase.OpenWriter(directory, out _, alsoAccepted: Format))
        {
            var isOld = JournalDatabase.FormatOf(old) == Format;
            if (Directory.Exists(work) && (isOld || File.Exists(Path.Combine(directory, BackupName))))
            {
                // An interrupted migration left it.
                Directory.Delete(work, recursive: true);
            }

            if (!isOld)
            {
                return false;
            }

            DataDirectory.EnsureCreated(work);
            stepDone?.Invoke();
            Build(directory, old, work, stepDone);
        }

        stepDone?.Invoke();
        JournalFile.Move(work, directory, BackupName);
        stepDone?.Invoke();
        return true;
    }

    private static void Build(string directory, SqliteConnection old, string work, Action? stepDone)
    {
        var reader = new SqliteReader(old, directory);
        using var connection = JournalDatabase.OpenWriter(work, out _);
        JournalDatabase.Create(connection, DataDirectory.ReadNode(reader, directory).Value);
        stepDone?.Invoke();

        using var target = new SqliteStorage(connection, work, JournalOptions.Default, new SnapshotPins());
        var migration = new Format3Migration(directory, reader, target, stepDone);
        migration.CopyRecords();
        migration.CopyMarks();
        migration.CopySnapshots();
        migration.CopyVotes();
    }

    private void CopyRecords()
    {
        foreach (var name in _old.RecordNames().Where(name => name != VoteFilesRecord))
        {
            _new.PutRecord(name, _old.Record(name)!);
        }

        Commit();
    }

    // The stores get new numbers, because format 3 allowed gaps between them.
    private void CopyMarks()
    {
        foreach (var (store, number, (promised, truncated, decided), _) in _old.AcceptorRows())
        {
            _stores.Add(number, store);
            _new.Write(store, [new PromiseWrite(promised), new TruncateWrite(truncated), new DecidedWrite(decided)]);
        }

        Commit();
    }

    private void CopySnapshots()
    {
        foreach (var head in _old.Heads())
        {
            var generation = _new.NewGeneration(head.Store, head.Slot)!.Value;
            for (var chunk = 0; chunk < head.Chunks; chunk++)
            {
                _new.WriteChunk(head.Store, generation, chunk, head.Slot, _old.Chunk(head, chunk));
                if ((chunk + 1) % ChunksPerCommit == 0)
                {
                    Commit();
                }
            }

            _new.SwitchSnapshot(head.Store, generation, head.Slot, (int)head.Chunks);
            Commit();
        }
    }

    private void CopyVotes()
    {
        var (first, last, lastEnd) = ReadVoteFileRange();

        // A file was recorded in the database before it got its first vote, so votes in a later file mean a stale database.
        if (new FileInfo(Path.Combine(_directory, NameOf(last + 1))) is { Exists: true } next && next.Length > FileHeaderBytes)
        {
            throw JournalErrors.Missing(_directory, $"record(name '{VoteFilesRecord}') of {next.Name}");
        }

        var end = 0;
        for (var number = first; number <= last; number++)
        {
            var (header, content) = ReadVoteFile(number);
            if (number > first && end < header.PreviousEnd)
            {
                throw DamagedVote(number - 1, end);
            }

            end = CopyVotes(header, content);
            Commit();
        }

        if (end < lastEnd)
        {
            throw DamagedVote(last, end);
        }
    }

    /// <summary>Copies the votes of a file. A later vote replaces an earlier one of the same slot.</summary>
    /// <returns>The offset after the last whole vote.</returns>
    private int CopyVotes(FileHeader file, byte[] content)
    {
        var end = FileHeaderBytes;
        for (; TryReadVote(file, content, end, out var vote); end += vote.Length)
        {
            var store = _stores.GetValueOrDefault(LogKey.StoreOf(vote.Key))
                ?? throw JournalErrors.Missing(_directory, $"acceptor(number {LogKey.StoreOf(vote.Key)})");
            var node = Encoding.UTF8.GetString(content, end + VoteHeaderBytes, vote.NodeLength);
            var batch = content.AsSpan(end + VoteHeaderBytes + vote.NodeLength, vote.BatchLength).ToArray();
            var ballot = new Ballot(vote.Round, node.Length == 0 ? NodeId.None : NodeId.Parse(node));
            _new.Write(store, [new AcceptWrite(new(LogKey.SlotOf(vote.Key), ballot, batch)),
                new DecidedWrite(new(vote.Decided))]);
        }

        // A crash may have torn the last commit, which was never acknowledged. A later vote that was written when the file was
        // durable beyond this offset proves that the gap is damage instead.
        for (var offset = end; offset < content.Length; offset += VoteAlignment)
        {
            if (TryReadVote(file, content, offset, out var later) && later.SyncedTo > end)
            {
                throw DamagedVote(file.Number, end);
            }
        }

        return end;
    }

    private (int First, int Last, int LastEnd) ReadVoteFileRange()
    {
        var text = _old.Record(VoteFilesRecord) is { } value ? Encoding.UTF8.GetString(value) : "1-0-0";
        var numbers = Array.ConvertAll(text.Split('-'), number => int.Parse(number, CultureInfo.InvariantCulture));
        return (numbers[0], numbers[1], numbers[2]);
    }

    private (FileHeader Header, byte[] Content) ReadVoteFile(int number)
    {
        var path = Path.Combine(_directory, NameOf(number));
        var content = File.Exists(path) ? File.ReadAllBytes(path) : throw JournalErrors.Missing(_directory, NameOf(number));
        return MemoryMarshal.TryRead(content, out FileHeader header) && header.Magic == VoteFileMagic && header.Number == number
            && header.Checksum == XxHash3.HashToUInt64(content.AsSpan(sizeof(ulong)..FileHeaderBytes))
            ? (header, content)
            : throw JournalErrors.Damaged(_directory, $"header({NameOf(number)})");
    }

    private static bool TryReadVote(FileHeader file, byte[] content, int offset, out VoteHeader vote) =>
        MemoryMarshal.TryRead(content.AsSpan(offset), out vote) && vote.File == file.Number && vote.Offset == offset
        && vote.NodeLength >= 0 && vote.BatchLength >= 0 && vote.Length <= content.Length - offset
        && (long)VoteHeaderBytes + vote.NodeLength + vote.BatchLength <= vote.Length
        && vote.Checksum == XxHash3.HashToUInt64(content.AsSpan(offset, vote.Length)[sizeof(ulong)..], file.Seed);

    private static string NameOf(int number) => FormattableString.Invariant($"votes-{number:D8}.log");

    private JournalException DamagedVote(int file, int offset) =>
        JournalErrors.Damaged(_directory, $"vote({NameOf(file)}, offset {offset})");

    private void Commit()
    {
        _new.Commit();
        _stepDone?.Invoke();
    }

    /// <summary>The start of a vote file. PreviousEnd is the offset after the last vote of the file before.</summary>
    [StructLayout(LayoutKind.Sequential, Pack = 1)]
    private readonly record struct FileHeader(ulong Checksum, ulong Magic, int Number, int PreviousEnd, long Seed);

    /// <summary>The start of a vote. The ballot's node, the batch and padding follow.</summary>
    [StructLayout(LayoutKind.Sequential, Pack = 1)]
    private readonly record struct VoteHeader(
        ulong Checksum, int File, int Offset, int SyncedTo, int Length, long Key, long Round, long Decided, int BatchLength,
        int NodeLength);
}
