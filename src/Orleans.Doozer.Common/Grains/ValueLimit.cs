namespace Orleans.Doozer.Grains;

/// <summary>Applies <c>MaxValueBytes</c>, with the same message in nodes and clients.</summary>
internal static class ValueLimit
{
    /// <summary>Returns an error message if the total size of some values exceeds a limit; otherwise null.</summary>
    public static string? Describe(long bytes, int values, long limit) => bytes <= limit
        ? null
        : $"the {(values == 1 ? "value has" : "values total")} {bytes} bytes; at most {limit} are allowed (MaxValueBytes)";

    /// <summary>Returns an error message if the values of a transaction's branch exceed a limit; otherwise null.</summary>
    public static string? Describe(DoozerWrite[] writes, long limit) => Describe(SizeOf(writes), writes.Length, limit);

    /// <summary>Returns the total size of the values of a transaction's branch.</summary>
    public static long SizeOf(DoozerWrite[] writes)
    {
        long bytes = 0;
        foreach (var write in writes)
        {
            bytes += write.Value.Length;
        }

        return bytes;
    }
}
