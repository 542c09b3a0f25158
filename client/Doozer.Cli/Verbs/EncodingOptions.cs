using Doozer.Cli.Checks;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Copies;
using Google.Protobuf;
using Orleans.Doozer;

namespace Doozer.Cli.Verbs;

/// <summary>The options with which <c>put</c>, <c>set</c> and <c>add</c> encode and check a value.</summary>
internal static class EncodingOptions
{
    internal const string Help = """
        Write these options before the path:

          --encrypt   encrypt the value with the first key ('doozer help encrypt')
          --compress  compress a grain's state, which may then have up to 16 MiB
          --force     write although the value is plaintext and the file is encrypted, the
                      secret is empty or has another key than the application's, or the
                      setting below /config is stored under another spelling

        """;

    private static readonly VerbOption<bool> Encrypt = VerbOption.Flag("--encrypt");
    private static readonly VerbOption<bool> Compress = VerbOption.Flag("--compress");

    internal static IEnumerable<VerbOption> All => [Encrypt, Compress, Mistakes.Force];

    /// <summary>Reads the value from the argument, or else from standard input, and returns the bytes to store.</summary>
    internal static async Task<ByteString> ReadValueAsync(
        VerbContext context, string? text, Mistakes mistakes, CancellationToken cancellationToken)
    {
        bool isEncoded = context.Get(Encrypt) || context.Get(Compress);
        ByteString value = text is null ? await context.ReadBodyAsync(cancellationToken) : ByteString.CopyFromUtf8(text);
        if (!isEncoded)
        {
            return value;
        }

        CheckPath(context);
        if (context.Get(Encrypt))
        {
            WriteChecks.CheckSecret(mistakes, context.Path, value.Span);
        }

        return UnsafeByteOperations.UnsafeWrap(Encode(context, value.Memory));
    }

    private static void CheckPath(VerbContext context)
    {
        if (context.Get(Compress) && !DoozerPath.IsAtOrBelow(context.Path, OrleansFiles.States))
        {
            throw new UsageException($"only the states below {OrleansFiles.States} are compressed; leave out --compress", "put");
        }

        if (!EncodableFiles.Contains(context.Path))
        {
            throw new UsageException($"{context.Path} {EncodableFiles.Refusal}; leave out the option", "encrypt");
        }

        if (!EncodableFiles.IsDecrypted(context.Path))
        {
            context.Console.WriteWarning($"{context.Path} {EncodableFiles.NotDecrypted}");
        }
    }

    private static ReadOnlyMemory<byte> Encode(VerbContext context, ReadOnlyMemory<byte> value)
    {
        if (!ValueCodec.IsEncoded(value.Span))
        {
            return context.Codec.Encode(context.Path, value, context.Get(Compress), context.Get(Encrypt));
        }

        // The input is a stored value, as 'doozer get' prints it.
        return context.Get(Encrypt) ? context.Codec.Encrypt(context.Path, value) : value;
    }
}
