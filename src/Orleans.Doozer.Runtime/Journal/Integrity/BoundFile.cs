using System.Buffers.Binary;
using System.IO.Hashing;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>
/// Stores a <see cref="JournalBound"/> beside the database. The file is overwritten after each sync, without a sync of its own: a
/// power failure leaves an older bound, which is still a lower bound, or a torn one, which is ignored.
/// </summary>
/// <remarks>The file holds the content's length, its XxHash3, and the content.</remarks>
internal sealed class BoundFile : IDisposable
{
    public const string Name = JournalDatabase.FileName + "-bound";

    // The format seeds the checksum, so a version that does not know a format ignores the file.
    private const long Format = 1;
    private const int HeaderBytes = sizeof(int) + sizeof(ulong);

    // Only a lagging voter that loses many messages has more runs. Omitting the oldest keeps the write small.
    private const int MaxRuns = 256;
    private readonly FileStream _file;
    private readonly MemoryStream _buffer = new();
    private readonly BinaryWriter _writer;

    /// <summary>Opens or creates the file.</summary>
    public BoundFile(string directory)
    {
        _file = PrivateFile.Open(Path.Combine(directory, Name), FileShare.ReadWrite);
        _writer = new BinaryWriter(_buffer);
    }

    /// <summary>Reads a directory's bound, or returns null if it is missing or torn.</summary>
    public static JournalBound? Read(string directory)
    {
        var path = Path.Combine(directory, Name);
        if (!File.Exists(path))
        {
            return null;
        }

        using var file = new BinaryReader(JournalFile.OpenRead(path));
        var available = file.BaseStream.Length - HeaderBytes;
        var length = available > 0 ? file.ReadInt32() : 0;
        if (length <= 0 || length > available)
        {
            return null;
        }

        var checksum = file.ReadUInt64();
        var content = file.ReadBytes(length);
        return XxHash3.HashToUInt64(content, Format) == checksum ? Decode(content) : null;
    }

    /// <summary>Overwrites the bound. Everything that it describes must be durable.</summary>
    public void Write(JournalBound bound)
    {
        _buffer.Position = HeaderBytes;
        Encode(bound);
        var bytes = _buffer.GetBuffer().AsSpan(0, (int)_buffer.Position);
        BinaryPrimitives.WriteInt32LittleEndian(bytes, bytes.Length - HeaderBytes);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[sizeof(int)..], XxHash3.HashToUInt64(bytes[HeaderBytes..], Format));
        _file.Position = 0;
        _file.Write(bytes);
    }

    public void Dispose()
    {
        _writer.Dispose();
        _buffer.Dispose();
        _file.Dispose();
    }

    private static JournalBound Decode(byte[] content)
    {
        using var reader = new BinaryReader(new MemoryStream(content));
        var bound = new JournalBound(NodeId.Parse(reader.ReadString())) { RecordWrites = reader.ReadInt64() };
        for (var records = reader.ReadInt32(); records > 0; records--)
        {
            bound.Records.Add(reader.ReadString());
        }

        for (var stores = reader.ReadInt32(); stores > 0; stores--)
        {
            bound.Stores.Add(reader.ReadString(), ReadStore(reader));
        }

        return bound;
    }

    private static StoreBound ReadStore(BinaryReader reader)
    {
        var promised = ReadBallot(reader);
        var decidedTo = new Slot(reader.ReadInt64());
        var votes = new VoteRun[reader.ReadInt32()];
        for (var i = 0; i < votes.Length; i++)
        {
            votes[i] = new(new Slot(reader.ReadInt64()), new Slot(reader.ReadInt64()), ReadBallot(reader));
        }

        return new(promised, decidedTo, votes);
    }

    private static Ballot ReadBallot(BinaryReader reader) => new(reader.ReadInt64(), SqliteReader.Node(reader.ReadString()));

    private void Encode(JournalBound bound)
    {
        _writer.Write(bound.Node.Value);
        _writer.Write(bound.RecordWrites);
        _writer.Write(bound.Records.Count);
        foreach (var name in bound.Records)
        {
            _writer.Write(name);
        }

        _writer.Write(bound.Stores.Count);
        foreach (var (name, store) in bound.Stores)
        {
            _writer.Write(name);
            WriteStore(store);
        }
    }

    private void WriteStore(StoreBound store)
    {
        WriteBallot(store.Promised);
        _writer.Write(store.DecidedTo.Value);
        var runs = Math.Min(store.Votes.Count, MaxRuns);
        _writer.Write(runs);
        for (var i = store.Votes.Count - runs; i < store.Votes.Count; i++)
        {
            _writer.Write(store.Votes[i].From.Value);
            _writer.Write(store.Votes[i].To.Value);
            WriteBallot(store.Votes[i].Ballot);
        }
    }

    private void WriteBallot(Ballot ballot)
    {
        _writer.Write(ballot.Round);
        _writer.Write(ballot.Node.Value);
    }
}
