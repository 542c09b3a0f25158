namespace Orleans.Doozer.Protocol;

/// <summary>A message that carries the time and author of a file's change.</summary>
internal interface IChangeMetadata
{
    long TimeMs { set; }

    string Author { set; }
}

/// <summary>A message that also carries the lease or the deadline of a file.</summary>
internal interface IFileMetadata : IChangeMetadata
{
    long Lease { set; }
}

internal sealed partial class Response : IFileMetadata;

internal sealed partial class ReadAnswer : IFileMetadata;

internal sealed partial class FileState : IFileMetadata;

internal sealed partial class HistoryChange : IChangeMetadata;

internal sealed partial class TransactionFound : IFileMetadata;
