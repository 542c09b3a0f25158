using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.Runtime.Tests.Journal;

/// <summary>Writes a seeded series of commits to a real journal with two stores. It has no thread, so its files are still between
/// two calls.</summary>
internal sealed class JournalWorkload : IDisposable
{
    public const string Record = "register";

    // A short WAL is reused many times.
    public static readonly JournalOptions Options = new() { CheckpointPages = 60, SyncData = _ => 0 };

    private readonly string _path;
    private readonly Random _random;
    private SqliteStorage _storage;
    private Action<SqliteStorage> _last = _ => { };
    private byte[] _record = [];

    public JournalWorkload(string path, Random random)
    {
        _path = path;
        _random = random;
        Stores = [new("a", random), new("b", random)];
        _storage = Open(path);
        Array.ForEach(Stores, store => Commit(store.SaveSnapshot()));
        Commit(PutRecord());
    }

    public ModelStore[] Stores { get; }

    /// <summary>Gets the acknowledged state after each commit.</summary>
    public List<string> States { get; } = [];

    public static string Describe(IEnumerable<string> stores, byte[]? record) =>
        $"{string.Join("; ", stores)}; record {Convert.ToHexString(record ?? [])}";

    public void Run(int commits)
    {
        for (var i = 0; i < commits; i++)
        {
            var store = Stores[_random.Next(Stores.Length)];
            Commit(_random.Next(50) switch
            {
                0 => store.SaveSnapshot(),
                < 4 => PutRecord(),
                < 10 when _storage.HasObsoleteData => storage => storage.Clean(),
                _ => store.Vote(),
            });
        }
    }

    /// <summary>Restarts from the files of an interrupted commit, and repeats that commit.</summary>
    public void RestartFrom(DiskImage image)
    {
        _storage.Dispose();
        image.Write(_path);
        _storage = Open(_path);
        Commit(_last);
    }

    public void Dispose() => _storage.Dispose();

    private static SqliteStorage Open(string path)
    {
        DataDirectory.Open(path).Dispose();
        var storage = new SqliteStorage(JournalDatabase.OpenWriter(path, out _), path, Options, new SnapshotPins());
        JournalDatabase.PreallocateWal(path, Options.CheckpointPages);
        return storage;
    }

    private Action<SqliteStorage> PutRecord()
    {
        _record = BitConverter.GetBytes(_random.NextInt64());
        return storage => storage.PutRecord(Record, _record);
    }

    private void Commit(Action<SqliteStorage> write)
    {
        _last = write;
        write(_storage);
        _storage.Commit();
        States.Add(Describe(Stores.Select(store => store.State), _record));
    }
}
