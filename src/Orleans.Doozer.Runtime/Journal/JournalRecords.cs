using System.Globalization;
using System.Text;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>The journal's small named records. Two of them hold the data directory's identity.</summary>
internal static class JournalRecords
{
    /// <summary>The name prefix that is reserved for the data directory's own records.</summary>
    public const string Reserved = "identity/";

    public const string Node = Reserved + "node";

    public const string Cluster = Reserved + "cluster";

    /// <summary>Counts the writes of the other records. Their values are opaque, so only this reveals a lost write.</summary>
    public const string Writes = Reserved + "record-writes";

    /// <summary>The statement that writes a record. <see cref="Bind"/> sets its parameters.</summary>
    public const string Put = "INSERT OR REPLACE INTO record(name, value, checksum) VALUES (?1, ?2, ?3)";

    /// <summary>Rejects empty and reserved names.</summary>
    public static void ValidateName(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (name.StartsWith(Reserved, StringComparison.Ordinal))
        {
            throw new ArgumentException($"Records below '{Reserved}' are reserved for the data directory.", nameof(name));
        }
    }

    public static byte[] EncodeWrites(long count) => Encoding.UTF8.GetBytes(count.ToString(CultureInfo.InvariantCulture));

    public static long DecodeWrites(byte[] value) => long.Parse(value, CultureInfo.InvariantCulture);

    public static SqliteStatement Bind(SqliteStatement put, RecordHash hash, string name, byte[] value) =>
        put.BindText(1, Encoding.UTF8.GetBytes(name)).BindBlob(2, value).Bind(3, hash.Record(name, value));
}
