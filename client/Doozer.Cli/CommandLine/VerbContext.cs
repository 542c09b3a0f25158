using Doozer.Cli.Calls;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.CommandLine;

/// <summary>The arguments, options and streams of one invocation of a verb.</summary>
internal sealed record VerbContext(IReadOnlyList<string> Arguments, OptionValues Options, CliConsole Console, OutputWriter Output)
{
    /// <summary>The first argument, which is a path for most verbs. The server validates it.</summary>
    internal string Path => Arguments[0];

    /// <summary>The program after "--" and its arguments, for a verb that runs one.</summary>
    internal IReadOnlyList<string> Command { get; init; } = [];

    /// <summary>The human-readable owner of the lock under which the program runs.</summary>
    internal string Owner => $"{Environment.MachineName} {Command[0]} (process {Environment.ProcessId})";

    /// <summary>The codec of compressed and encrypted values. It reads the keys when it first needs one.</summary>
    internal ValueCodec Codec { get; } = new(() =>
    {
        SessionFactory.RequireOpenSsl();
        return EncryptionKeys.FromEnvironment(Console.Variable);
    });

    /// <summary>Starts the command's timeout, which excludes the time spent waiting for input.</summary>
    internal Action StartTimeout { get; init; } = () => { };

    /// <summary>Determines whether the timeout, rather than an interrupt, has canceled the command.</summary>
    internal Func<bool> HasTimedOut { get; init; } = () => false;

    internal Action StopTimeout { private get; init; } = () => { };

    /// <summary>The validated values of <see cref="Verb.OwnOptions"/>, by name.</summary>
    internal Dictionary<string, object?> OwnValues { private get; init; } = [];

    /// <summary>Returns the value of one of the verb's options. An option that was not given is null, false or empty.</summary>
    internal T Get<T>(VerbOption<T> option) => OwnValues.GetValueOrDefault(option.Name) is T value ? value : default!;

    /// <summary>Warns of a surprising deletion. Unless it is forced, it needs the consent of the user at a terminal.</summary>
    /// <exception cref="CommandException">The user did not agree.</exception>
    internal async Task ConfirmAsync(string warning, bool isForced, string remedy, CancellationToken cancellationToken)
    {
        Console.WriteWarning(warning);
        if (isForced)
        {
            return;
        }

        using TextReader terminal = Console.OpenTerminal() ?? throw new CommandException(
            $"nothing was changed, because there is no terminal to confirm the deletion; {remedy}");
        StopTimeout();
        Console.WriteError("Continue? [y/N]");
        string? answer = await Task.Run(terminal.ReadLine, cancellationToken).WaitAsync(cancellationToken);
        if (answer?.Trim().ToUpperInvariant() is not ("Y" or "YES"))
        {
            throw new CommandException("canceled; nothing was changed");
        }

        StartTimeout();
    }

    internal async Task<Session> OpenSessionAsync(CancellationToken cancellationToken) =>
        new(await FindClusterAsync(cancellationToken), Console, Options.Timeout);

    /// <summary>Starts the timeout and resolves the cluster's addresses. The result has at least one.</summary>
    internal async Task<DoozerUri> FindClusterAsync(CancellationToken cancellationToken)
    {
        StartTimeout();
        DoozerUri uri = await new SessionFactory(Console).FindAsync(Options.Uri, Options.BootUri, cancellationToken);
        return uri with { Store = Options.Store };
    }

    /// <summary>Gets the consistency of a single read: at the revision given with -r, or linearizable.</summary>
    internal DoozerRead Read =>
        Options.Revision == DoozerRevision.Current ? DoozerRead.Linearizable : DoozerRead.At(new(Options.Revision));

    /// <summary>Returns the revision to read at: the one given with -r, or the store's current one.</summary>
    internal async Task<long> GetRevisionAsync(Session session, CancellationToken cancellationToken) =>
        Options.Revision == DoozerRevision.Current ? await session.GetRevisionAsync(cancellationToken) : Options.Revision;

    /// <summary>
    /// Returns a hint if the glob is the path of a directory, or else null. Only files match a glob, so it would match nothing.
    /// </summary>
    internal async Task<string?> GetDirectoryHintAsync(Session session, CancellationToken cancellationToken)
    {
        if (Path.AsSpan().ContainsAny('*', '?'))
        {
            return null;
        }

        // If the node refuses, the command's own request gets the same error, or a more specific one.
        DoozerStat? found = await session.TryStatAsync(Path, cancellationToken);
        return found is { IsDirectory: true }
            ? $"{Path} is a directory; for the files in it write '{Path.TrimEnd('/')}/**'"
            : null;
    }

    /// <summary>Validates the argument of a command that takes a directory, and drops a trailing slash.</summary>
    internal static string DirectoryOf(string text, string verb)
    {
        string path = text is [_, .., '/'] ? text[..^1] : text;
        return DoozerPath.Describe(path) is { } problem
            ? throw new UsageException($"{verb}: {ServerError.Printable(problem)}", verb)
            : path;
    }

    /// <summary>Reads all of standard input, byte for byte.</summary>
    internal async Task<ByteString> ReadBodyAsync(CancellationToken cancellationToken) =>
        await ReadInputAsync(input => ReadAll(input, FrameReader.FrameBytesMax), cancellationToken) ?? throw new CommandException(
            $"standard input is longer than {FrameReader.FrameBytesMax >> 20} MiB; "
            + $"a value may have at most {Session.DefaultMaxValueBytes} bytes");

    /// <summary>Passes standard input to a function that blocks while it reads.</summary>
    internal Task<T> ReadInputAsync<T>(Func<Stream, T> read, CancellationToken cancellationToken) =>
        ReadAsync(() => Console.Input, "standard input", read, cancellationToken);

    /// <summary>Reads a stream to its end; returns null if it is longer than the limit.</summary>
    internal static Task<ByteString?> ReadAllAsync(
        Func<Stream> open, string name, int bytesMax, CancellationToken cancellationToken) =>
        ReadAsync(open, name, input => ReadAll(input, bytesMax), cancellationToken);

    /// <inheritdoc cref="ReadAllAsync"/>
    internal static ByteString? ReadAll(Stream input, int bytesMax)
    {
        long length = input.CanSeek ? input.Length : 0;
        if (length > bytesMax)
        {
            return null;
        }

        using var body = new MemoryStream((int)length);
        byte[] buffer = new byte[16 * 1024];
        for (int count = input.Read(buffer); count > 0; count = input.Read(buffer))
        {
            if (body.Length + count > bytesMax)
            {
                return null;
            }

            body.Write(buffer, 0, count);
        }

        return UnsafeByteOperations.UnsafeWrap(body.GetBuffer().AsMemory(0, (int)body.Length));
    }

    private static Task<T> ReadAsync<T>(Func<Stream> open, string name, Func<Stream, T> read, CancellationToken cancellationToken)
    {
        // A read from a terminal cannot be canceled, so it is abandoned. Ctrl-C then still stops the command.
        return Task.Run(Read, cancellationToken).WaitAsync(cancellationToken);

        T Read()
        {
            try
            {
                using Stream input = open();
                return read(input);
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                throw new CommandException($"cannot read {name}: {exception.Message}");
            }
        }
    }
}
