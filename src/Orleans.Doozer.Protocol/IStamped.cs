namespace Orleans.Doozer.Protocol;

/// <summary>A message that carries the time and author of a file's change.</summary>
internal interface IStamped
{
    long TimeMs { set; }

    string Author { set; }
}

internal sealed partial class Response : IStamped;

internal sealed partial class ReadAnswer : IStamped;

internal sealed partial class FileState : IStamped;

internal sealed partial class HistoryChange : IStamped;

internal sealed partial class TransactionFound : IStamped;
