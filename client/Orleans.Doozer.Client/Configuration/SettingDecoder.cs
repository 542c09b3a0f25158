using System.Runtime.CompilerServices;

namespace Orleans.Doozer;

/// <summary>Converts the stored values of one source to text, and keeps decrypted text out of messages.</summary>
/// <param name="codec">The codec with the source's keys.</param>
/// <param name="hasDecrypted">A flag that all sources of a configuration share, because a listener reads them all.</param>
internal sealed class SettingDecoder(ValueCodec codec, StrongBox<bool> hasDecrypted)
{
    /// <summary>Gets whether any setting has been decrypted. The application may still hold one that was deleted since.</summary>
    public bool HasDecrypted => Volatile.Read(ref hasDecrypted.Value);

    /// <summary>Describes a binder's or a listener's failure by its type and the keys that it names, without any value.</summary>
    public static string DescribeWithoutValues(Exception failure, IEnumerable<string> keys)
    {
        var text = failure.ToString();
        var named = keys.Where(key => text.Contains($"at '{key}'", StringComparison.OrdinalIgnoreCase));
        return failure.GetBaseException().GetType().Name
            + string.Concat(named.Take(1).Select(key => $" at '{key}'"))
            + " (its message is omitted, because it may quote an encrypted setting)";
    }

    /// <exception cref="ValueCodecException">The value cannot be decoded.</exception>
    public string TextOf(string path, ReadOnlyMemory<byte> value)
    {
        var plain = codec.Decode(path, value);
        if (ValueCodec.IsEncrypted(value.Span))
        {
            Volatile.Write(ref hasDecrypted.Value, true);
        }

        return SettingFormat.TextOf(plain);
    }

    /// <summary>Returns the settings of a local copy, with the encrypted ones decrypted.</summary>
    /// <exception cref="ValueCodecException">A value cannot be decoded.</exception>
    public Dictionary<string, string?> Decrypt(string directory, Dictionary<string, string?> copy)
    {
        var settings = new Dictionary<string, string?>(copy, copy.Comparer);
        foreach (var (key, text) in copy)
        {
            var value = SettingFormat.ValueOf(text ?? "");
            if (ValueCodec.IsEncrypted(value))
            {
                settings[key] = TextOf(SettingFormat.PathOf(directory, key), value);
            }
        }

        return settings;
    }
}
