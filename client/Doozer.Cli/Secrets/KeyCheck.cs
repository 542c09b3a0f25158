using Orleans.Doozer;

namespace Doozer.Cli.Secrets;

/// <summary>
/// Finds values that a command encrypts with a key that the application probably lacks, such as that of another environment.
/// </summary>
/// <param name="codec">The command's keys.</param>
/// <param name="written">The ID of the key of each file that the command writes encrypted.</param>
internal sealed class KeyCheck(ValueCodec codec, IReadOnlyDictionary<string, string> written)
{
    // This has one path for each key of the files that are not written.
    private readonly Dictionary<string, string> _others = [];
    private string? _replacement;

    /// <summary>Gets whether the command writes an encrypted value. Otherwise, no stored file can show a mistake.</summary>
    internal bool HasWrites => written.Count > 0;

    /// <summary>Returns the ID of a value's key, or null if the value is not encrypted or names no key.</summary>
    internal static string? FindKeyId(string path, ReadOnlySpan<byte> value)
    {
        try
        {
            return ValueCodec.FindKeyId(path, value);
        }
        catch (ValueCodecException)
        {
            // A damaged value shows nothing about the keys, and its readers report it.
            return null;
        }
    }

    /// <summary>Considers one of the application's stored files.</summary>
    internal void Add(string path, ReadOnlySpan<byte> value)
    {
        if (FindKeyId(path, value) is not { } stored)
        {
            return;
        }

        if (!written.TryGetValue(path, out string? key))
        {
            _others.TryAdd(stored, path);
        }
        else if (!BelongTogether(stored, key))
        {
            _replacement ??= Describe(path, stored, key);
        }
    }

    /// <summary>Describes the mistake, or returns null if the keys belong to the application as far as its files show.</summary>
    internal string? FindMistake()
    {
        if (_replacement is not null || _others.Count == 0)
        {
            return _replacement;
        }

        foreach (string key in written.Values.Distinct())
        {
            if (!_others.Keys.Any(stored => BelongTogether(stored, key)))
            {
                (string other, string path) = _others.First();
                return Describe(path, other, key);
            }
        }

        return null;
    }

    private static string Describe(string path, string stored, string key) =>
        $"this command uses key {key}, but {path} is encrypted with key {stored}, which is not in the same set of keys; "
        + "compare both IDs with those in the application's log, and use the application's key file";

    // A rotation gives the application and its operators the old and the new key together.
    private bool BelongTogether(string stored, string key) => stored == key || (HasKey(stored) && HasKey(key));

    private bool HasKey(string id)
    {
        try
        {
            return codec.HasKey(id);
        }
        catch (ValueCodecException)
        {
            // A command that only copies ciphertext needs no valid keys.
            return false;
        }
    }
}
