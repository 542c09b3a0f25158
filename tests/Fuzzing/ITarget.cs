using Microsoft.Extensions.Time.Testing;

namespace Orleans.Doozer.Fuzzing;

/// <summary>A listener and the invariants that must hold for any input.</summary>
internal interface ITarget
{
    /// <summary>The listener's clock.</summary>
    FakeTimeProvider Time { get; }

    /// <summary>Gets the kinds of caller.</summary>
    IReadOnlyList<string> Callers { get; }

    /// <summary>Gets valid traffic to mutate.</summary>
    IEnumerable<Input> Seeds { get; }

    /// <summary>Serves one connection to completion.</summary>
    /// <returns>The violated invariant, or null. An exception also counts as a failure.</returns>
    Task<string?> ServeAsync(Input input);
}

/// <summary>One connection: the caller and the frames that it sends.</summary>
/// <param name="Caller">An index into <see cref="ITarget.Callers"/>.</param>
/// <param name="Frames">The frames as text, so that a finding is readable. The target encodes them.</param>
/// <param name="Noise">The seed for corrupting the bytes; 0 leaves them intact.</param>
internal sealed record Input(int Caller, string[] Frames, int Noise = 0)
{
    /// <summary>Returns the bytes after corruption.</summary>
    public byte[] Damage(byte[] bytes)
    {
        if (Noise == 0 || bytes.Length == 0)
        {
            return bytes;
        }

        var random = new Random(Noise);
        var damaged = bytes.ToArray();
        for (var changes = random.Next(4); changes > 0; changes--)
        {
            damaged[random.Next(damaged.Length)] = (byte)random.Next(256);
        }

        return random.Next(3) == 0 ? damaged[..random.Next(damaged.Length)] : damaged;
    }
}
