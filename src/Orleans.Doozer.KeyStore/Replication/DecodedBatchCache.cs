using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Decodes other nodes' batches on arrival. An unreadable batch must get no vote: once decided, it would stop every node, and
/// again at each restart. The commands are cached until they are applied, so that they are decoded only once.
/// </summary>
internal sealed class DecodedBatchCache(int format, long maxBytes)
{
    // The objects of a decoded command, apart from its paths and values.
    private const int CommandBytes = 320;
    private readonly Dictionary<Slot, (byte[] Batch, Command[] Commands)> _kept = [];     // only ever looked up by key
    private Slot _applied;
    private long _bytes;

    /// <summary>Whether this program can read a batch.</summary>
    public bool TryRead(AcceptedEntry entry) => Read(entry) is not null;

    /// <summary>Returns the commands of a batch, or null if this program cannot read it.</summary>
    public Command[]? Read(AcceptedEntry entry)
    {
        if (entry.Batch.Length == 0)
        {
            return [];
        }

        if (_kept.TryGetValue(entry.Slot, out var kept) && ReferenceEquals(kept.Batch, entry.Batch))
        {
            return kept.Commands;
        }

        if (BatchCodec.TryDecode(entry.Batch, format) is not { } encoded)
        {
            return null;
        }

        var commands = new Command[encoded.Length];
        for (var i = 0; i < commands.Length; i++)
        {
            if (!CommandCodec.TryDecode(encoded[i], out var command, format))
            {
                return null;
            }

            commands[i] = command;
        }

        Keep(entry.Slot, entry.Batch, commands);
        return commands;
    }

    /// <summary>Keeps the commands of a batch until it is applied.</summary>
    public void Keep(Slot slot, byte[] batch, Command[] commands)
    {
        // A late or duplicate batch would never be removed from the cache.
        var bytes = SizeOf(batch, commands);
        if (slot <= _applied || bytes > maxBytes)
        {
            return;
        }

        Remove(slot);
        if (_bytes + bytes > maxBytes)
        {
            Reset(_applied);
        }

        _kept.Add(slot, (batch, commands));
        _bytes += bytes;
    }

    /// <summary>The commands of a batch that is applied now; null when they are not kept.</summary>
    public Command[]? Take(AcceptedEntry entry)
    {
        _applied = entry.Slot;
        return Remove(entry.Slot) is { } kept && ReferenceEquals(kept.Batch, entry.Batch) ? kept.Commands : null;
    }

    /// <summary>Clears the cache and sets the applied slot, as after installing a snapshot.</summary>
    public void Reset(Slot applied)
    {
        _applied = applied;
        _kept.Clear();
        _bytes = 0;
    }

    private static long SizeOf(byte[] batch, Command[] commands) => batch.Length + ((long)commands.Length * CommandBytes);

    private (byte[] Batch, Command[] Commands)? Remove(Slot slot)
    {
        if (!_kept.Remove(slot, out var kept))
        {
            return null;
        }

        _bytes -= SizeOf(kept.Batch, kept.Commands);
        return kept;
    }
}
