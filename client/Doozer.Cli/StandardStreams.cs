using Microsoft.Win32.SafeHandles;

namespace Doozer.Cli;

/// <summary>Opens the standard streams, working around errors that the runtime's console hides or mishandles.</summary>
internal static class StandardStreams
{
    private const int CloseOnExec = 0x80000;

    internal static Stream OpenInput() => IsInherited(0) ? Console.OpenStandardInput() : new ClosedStream();

    internal static Stream OpenError() => IsInherited(2) ? Console.OpenStandardError() : Stream.Null;

    /// <summary>Opens standard input if a user can see a question and answer it.</summary>
    internal static TextReader? OpenTerminal()
    {
        // Some CI systems give their jobs a terminal, at which a question would wait forever.
        bool isCi = !string.IsNullOrEmpty(Environment.GetEnvironmentVariable("CI"));
        return isCi || Console.IsInputRedirected || Console.IsErrorRedirected ? null : new StreamReader(OpenInput());
    }

    /// <summary>Opens standard output. Control characters are escaped on a terminal, but not in a pipe or a file.</summary>
    internal static Stream OpenOutput()
    {
        if (!IsInherited(1))
        {
            return new ClosedStream();
        }

        return Console.IsOutputRedirected ? OpenRawOutput() : new TerminalStream(OpenRawOutput());
    }

    // The console stream swallows writes to a closed pipe, so that `doozer watch | head -1` would never end. A FileStream reports
    // them, but keeps an offset of its own on a seekable file, where two commands sharing one output would overwrite each other.
    private static Stream OpenRawOutput()
    {
        if (OperatingSystem.IsWindows())
        {
            return Console.OpenStandardOutput();
        }

        try
        {
            var stream = new FileStream(new SafeFileHandle(1, ownsHandle: false), FileAccess.Write, bufferSize: 0);
            return stream.CanSeek ? Console.OpenStandardOutput() : stream;
        }
        catch (Exception exception) when (exception is IOException or ArgumentException or UnauthorizedAccessException)
        {
            return Console.OpenStandardOutput();
        }
    }

    // If a standard stream is closed at startup, one of the runtime's pipes reuses its descriptor, and reading "standard input"
    // then consumes the process's signals. An inherited descriptor survived an exec, so it lacks those pipes' close-on-exec flag.
    private static bool IsInherited(int descriptor)
    {
        if (!OperatingSystem.IsLinux())
        {
            return true;
        }

        try
        {
            string line = File.ReadLines($"/proc/self/fdinfo/{descriptor}")
                .First(line => line.StartsWith("flags:", StringComparison.Ordinal));
            return (Convert.ToInt32(line["flags:".Length..].Trim(), 8) & CloseOnExec) == 0;
        }
        catch (FileNotFoundException)
        {
            return false;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or InvalidOperationException)
        {
            // Without /proc there is no way to check, so assume the usual case.
            return true;
        }
    }

    /// <summary>Replaces a stream that was closed at startup. Reads and writes throw.</summary>
    private sealed class ClosedStream : MemoryStream
    {
        public override int Read(byte[] buffer, int offset, int count) => throw Closed();

        public override void Write(byte[] buffer, int offset, int count) => throw Closed();

        private static IOException Closed() => new("it is closed");
    }
}
