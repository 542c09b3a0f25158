using System.Buffers.Text;
using System.Security.Cryptography;

namespace Orleans.Doozer;

/// <summary>
/// The keys with which an application encrypts and decrypts settings and grain state. The first key encrypts, and all keys
/// decrypt. The nodes never receive them. This class is thread-safe.
/// </summary>
public sealed class EncryptionKeys
{
    internal const string KeyVariable = "DOOZER_ENCRYPTION_KEY";
    internal const string FileVariable = "DOOZER_ENCRYPTION_KEY_FILE";
    internal const string GenerateHint = "generate a key with 'doozer secret --encryption-key'";

    private static readonly TimeSpan ReloadInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly KeyFile? _file;
    private ITimer? _timer;
    private volatile Contents _contents = new([], null);

    private EncryptionKeys(Contents contents) => _contents = contents;

    private EncryptionKeys(KeyFile file)
    {
        _file = file;
        Reload();
    }

    private event Action<Contents>? Changed;

    /// <summary>Generates a key, as <c>doozer secret --encryption-key</c> does: 64 random bytes in base64url.</summary>
    public static string Generate() => Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(EncryptionKey.KeyBytes));

    /// <summary>Parses one or more keys, separated by line breaks, spaces or commas.</summary>
    /// <exception cref="FormatException">The text has no key, or an invalid one.</exception>
    public static EncryptionKeys Parse(string keys)
    {
        ArgumentNullException.ThrowIfNull(keys);
        return new(new Contents(ParseList(keys, "the text"), null));
    }

    /// <summary>
    /// Reads a file with one key on each line. A change of a regular file takes effect within a second. A pipe is read only once.
    /// </summary>
    /// <param name="file">The path of the file.</param>
    /// <param name="time">The clock, or null for the system clock.</param>
    /// <exception cref="FormatException">The file cannot be read, or has no key or an invalid one.</exception>
    public static EncryptionKeys FromFile(string file, TimeProvider? time = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(file);
        var keys = new EncryptionKeys(new KeyFile(file));
        keys._contents.RequireKeys();
        keys.StartReloading(time ?? TimeProvider.System);
        return keys;
    }

    /// <summary>
    /// Reads the keys that the environment specifies, or returns null if it specifies none. Invalid keys fail only
    /// <see cref="Load"/>, because a reader may never need a key.
    /// </summary>
    internal static EncryptionKeys? FromEnvironment(Func<string, string?> variable)
    {
        var text = variable(KeyVariable) ?? "";
        var file = SettingText.Unquote(variable(FileVariable) ?? "");
        if (text.Length > 0 && file.Length > 0)
        {
            return new(new Contents([], $"{KeyVariable} and {FileVariable} are both set; unset one of them"));
        }

        if (file.Length > 0)
        {
            var keys = new EncryptionKeys(new KeyFile(file));
            keys.StartReloading(TimeProvider.System);
            return keys;
        }

        return text.Length > 0 ? new(Read(() => ParseList(text, KeyVariable), previous: [])) : null;
    }

    /// <summary>Describes the keys by their IDs, which are not secret.</summary>
    internal static string Describe(EncryptionKey[] keys) =>
        string.Join(", ", keys.Skip(1).Select(key => key.Id).Prepend($"{keys[0].Id} (first key)"));

    /// <summary>Returns the current keys. There is at least one.</summary>
    /// <exception cref="FormatException">No valid key has been read yet.</exception>
    internal EncryptionKey[] Load()
    {
        if (_contents.Keys.Length == 0)
        {
            Reload();
        }

        return _contents.RequireKeys();
    }

    /// <summary>Calls a listener with the current contents, and then with each change. The listener must not throw.</summary>
    internal void Subscribe(Action<Contents> listener)
    {
        lock (_lock)
        {
            Changed += listener;
            listener(_contents);
        }
    }

    internal void Unsubscribe(Action<Contents> listener) => Changed -= listener;

    /// <summary>Reads a regular file again. If it is invalid, the previous keys stay in use.</summary>
    internal void Reload()
    {
        lock (_lock)
        {
            if (_file is not { CanBeReadAgain: true } file)
            {
                return;
            }

            var previous = _contents;
            var next = Read(() => ParseList(file.ReadText(), file.Name), previous.Keys);
            if (!next.IsSameAs(previous))
            {
                _contents = next;
                Changed?.Invoke(next);
            }
        }
    }

    private static Contents Read(Func<EncryptionKey[]> read, EncryptionKey[] previous)
    {
        try
        {
            return new(read(), null);
        }
        catch (FormatException exception)
        {
            return new(previous, exception.Message);
        }
    }

    private static EncryptionKey[] ParseList(string text, string source)
    {
        var keys = new List<EncryptionKey>();

        // Concatenated files have a byte order mark before each key, and StreamReader removes only the first.
        foreach (var item in SettingText.SplitList(text.Replace('\uFEFF', ' ')))
        {
            if (!Base64Url.IsValid(item, out var length) || length != EncryptionKey.KeyBytes)
            {
                throw new FormatException(
                    $"encryption key {keys.Count + 1} in {source} is not {EncryptionKey.KeyBytes} bytes in base64url; "
                    + $"copy the whole key, or {GenerateHint}");
            }

            keys.Add(new(Base64Url.DecodeFromChars(item)));
        }

        if (keys.Count == 0)
        {
            throw new FormatException($"{source} contains no encryption key; {GenerateHint}");
        }

        return [.. keys];
    }

    // The timer holds the keys only weakly, because this class has no Dispose method that could stop it.
    private static void OnTimer(object? state)
    {
        if (((WeakReference<EncryptionKeys>)state!).TryGetTarget(out var keys))
        {
            keys.Reload();
            keys.ScheduleReload();
        }
    }

    private void StartReloading(TimeProvider time)
    {
        var self = new WeakReference<EncryptionKeys>(this);
        _timer = EmptyContext.Run(() => time.CreateTimer(OnTimer, self, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan));
        ScheduleReload();
    }

    // Each read schedules the next one, so reads of an unresponsive disk do not accumulate.
    private void ScheduleReload()
    {
        if (_file!.CanBeReadAgain)
        {
            _timer!.Change(ReloadInterval, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>The result of the last read.</summary>
    /// <param name="Keys">The last valid keys. There are none if no read has succeeded.</param>
    /// <param name="Problem">Why the last read failed, or null.</param>
    internal sealed record Contents(EncryptionKey[] Keys, string? Problem)
    {
        public EncryptionKey[] RequireKeys() => Keys.Length > 0 ? Keys : throw new FormatException(Problem);

        public bool IsSameAs(Contents other) =>
            Problem == other.Problem && Keys.Select(key => key.Id).SequenceEqual(other.Keys.Select(key => key.Id));
    }
}
