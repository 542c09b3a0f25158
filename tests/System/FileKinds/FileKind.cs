namespace Orleans.Doozer.SystemTests.FileKinds;

/// <summary>A property of a file that a route must not drop silently.</summary>
internal enum FileKind
{
    Plain,
    Leased,
    Expiring,
    Encrypted,
    Compressed,
    Versioned,
    Cleared,

    /// <summary>The file was last written together with a file in another directory.</summary>
    InTransaction,

    /// <summary>The file's last write gave up a unique value, which another grain may have taken since.</summary>
    UniqueKey,
}
