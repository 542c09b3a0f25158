using Microsoft.Data.Sqlite;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>Writes votes as a journal on a disk does, into a database in memory: so that code is compiled before somebody waits for it.</summary>
internal static class JournalRehearsal
{
    private const string Name = "rehearsal";

    public static void Play(NodeId node, int votes)
    {
        using var connection = new SqliteConnection("Data Source=:memory:");
        connection.Open();
        JournalDatabase.Create(connection, node.Value);
        using var storage = new SqliteStorage(connection, Name, JournalOptions.Default, new SnapshotPins());
        for (var slot = 1; slot <= votes; slot++)
        {
            storage.Write(Name, [new DecidedWrite(new(slot - 1)), new AcceptWrite(new(new(slot), new(1, node), new byte[256]))]);
            storage.Commit();
        }
    }
}
