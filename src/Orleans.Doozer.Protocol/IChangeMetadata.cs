namespace Orleans.Doozer.Protocol;

/// <summary>A message that carries the time and author of a file's change.</summary>
internal interface IChangeMetadata
{
    long TimeMs { set; }

    string Author { set; }
}

internal sealed partial class Response : IChangeMetadata;

internal sealed partial class ReadAnswer : IChangeMetadata;

internal sealed partial class FileState : IChangeMetadata;

internal sealed partial class HistoryChange : IChangeMetadata;

internal sealed partial class TransactionFound : IChangeMetadata;
