namespace Orleans.Doozer.SystemTests.FileKinds;

/// <summary>The routes that pass over a provider's whole directory, and must keep the files by which it works.</summary>
internal static class ProviderRoutes
{
    public static TheoryData<string> All =>
    [
        "restore", "recover", "dump and load", "dump of a backup and load", "encrypt", "encrypt and undo", "rollback", "purge",
        "delete by age",
    ];

    /// <summary>Runs a route on a directory. A rollback takes the whole store back to <paramref name="target"/>.</summary>
    public static async Task RunAsync(string route, Cell cell, string directory, Revision target)
    {
        var glob = $"{directory}/**";
        await (route switch
        {
            "restore" => Copies.RestoreAsync(cell),
            "recover" => Copies.RecoverAsync(cell),
            "dump and load" => Copies.DumpAsync(cell, glob),
            "dump of a backup and load" => Copies.DumpBackupAsync(cell, glob),
            "encrypt" => cell.RunAsync("encrypt", glob),
            "encrypt and undo" => EncryptAndUndoAsync(cell, glob),
            "rollback" => cell.RunAsync("rollback", "/", "--to", $"{target}", "--force"),
            "purge" => cell.RunAsync("versions", "purge", directory, "--force"),
            "delete by age" => cell.DeleteByAgeAsync(glob),
            _ => throw new ArgumentOutOfRangeException(nameof(route)),
        });
        Assert.False(cell.IsRefused, $"{cell.Messages}");
    }

    private static async Task EncryptAndUndoAsync(Cell cell, string glob)
    {
        await cell.RunAsync("encrypt", glob);
        await cell.RunAsync("encrypt", glob, "--undo");
    }
}
