using System.Text;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>The small named records; the directory's identity is two of them.</summary>
internal static class JournalRecords
{
    /// <summary>Names with it are the directory's own.</summary>
    public const string Reserved = "identity/";

    public const string Node = Reserved + "node";

    public const string Cluster = Reserved + "cluster";

    /// <summary>Writes one; <see cref="Bind"/> says what.</summary>
    public const string Put = "INSERT OR REPLACE INTO record(name, value, checksum) VALUES (?1, ?2, ?3)";

    /// <summary>Refuses names that are the directory's.</summary>
    public static void RequireName(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (name.StartsWith(Reserved, StringComparison.Ordinal))
        {
            throw new ArgumentException($"Records below '{Reserved}' are reserved for the data directory.", nameof(name));
        }
    }

    public static SqliteStatement Bind(SqliteStatement put, RecordHash hash, string name, byte[] value) =>
        put.BindText(1, Encoding.UTF8.GetBytes(name)).BindBlob(2, value).Bind(3, hash.Record(name, value));
}
