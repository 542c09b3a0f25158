namespace Orleans.Doozer.Operations.Dump;

/// <summary>Counts the expiring files that a text copy lacks. The text has no deadlines, so they would never expire.</summary>
internal sealed class OmittedFiles
{
    public int Count { get; private set; }

    /// <summary>Gets the notice for the operator, or null if no such file was omitted.</summary>
    public string? Notice => Count == 0 ? null : $"omitted {this}, because the text cannot hold a deadline; a backup keeps it";

    /// <summary>Counts a file if it expires. A cleared state is no data, so it does not count.</summary>
    public void Add(string path, ReadOnlySpan<byte> value, long lease)
    {
        if (Expiry.Contains(new(lease)) && !OrleansFiles.IsLeftByClear(path, value))
        {
            Count++;
        }
    }

    public override string ToString() => Count == 1 ? "1 expiring file" : $"{Count} expiring files";
}
