namespace Orleans.Doozer.KeyStore;

/// <summary>An entry of a directory: a file or another directory. The default value is a missing entry.</summary>
/// <param name="Item">A directory, a file's own array or cell, or the page that holds a packed file.</param>
/// <param name="Offset">The position of a packed file in its page, or 0.</param>
internal readonly record struct TreeEntry(object? Item, int Offset = 0)
{
    public NameMap? Directory => Item as NameMap;

    /// <summary>Gets the file, which is a missing one for a directory.</summary>
    public StoredFile File => Item is NameMap ? default : StoredFile.At(Item, Offset);
}
