namespace Orleans.Doozer.Operations.Streams;

/// <summary>Describes the <see cref="TimeoutPointer"/> of a scheduled batch.</summary>
/// <param name="Path">The pointer's path.</param>
/// <param name="Owner">The timeout's name and grain, or null if the value is damaged or cannot be decrypted.</param>
internal sealed record PointerReport(string Path, TimeoutOwner? Owner)
{
    public static PointerReport Read(DoozerEntry file, StreamValueDecoder decode) =>
        new(file.Path, decode(file) is { } plain ? TimeoutPointer.ReadOwner(plain) : null);
}
