namespace Orleans.Doozer;

/// <summary>
/// Holds the encryption keys of an environment, which all readers of a process share. A pipe can therefore deliver them, and a
/// reader that starts while the file is invalid gets the last valid keys.
/// </summary>
internal sealed class ProcessKeys(Func<string, string?> variable)
{
    private readonly Lock _lock = new();
    private (string? Text, string? File) _source;
    private EncryptionKeys? _keys;

    public static ProcessKeys Shared { get; } = new(Environment.GetEnvironmentVariable);

    /// <summary>Returns the keys, or null if the environment specifies none.</summary>
    public EncryptionKeys? Get()
    {
        lock (_lock)
        {
            // A test may change the variables, or rewrite the file, just before it starts another host.
            var source = (variable(EncryptionKeys.KeyVariable), variable(EncryptionKeys.FileVariable));
            if (source == _source)
            {
                _keys?.Reload();
            }
            else
            {
                _keys = EncryptionKeys.FromEnvironment(variable);
                _source = source;
            }

            return _keys;
        }
    }
}
