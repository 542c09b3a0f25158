using System.ComponentModel;
using System.Diagnostics;

namespace Orleans.Doozer.Benchmarks.Compare;

/// <summary>A running <see cref="LoadProgram"/>. Disposing it kills the process. Every failure is a
/// <see cref="UsageException"/>.</summary>
internal sealed class LoadProcess : IAsyncDisposable
{
    // Writing a million keys to etcd takes several minutes.
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);
    private readonly string _name;
    private readonly ChildProcess _child;
    private readonly Task<string> _errors;

    public LoadProcess(string name, ProcessStartInfo start)
    {
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        try
        {
            _child = new(start);
        }
        catch (Win32Exception exception)
        {
            throw new UsageException($"cannot start {name}: {exception.Message}");
        }

        (_name, _errors) = (name, _child.Process.StandardError.ReadToEndAsync());
    }

    public int Id => _child.Id;

    /// <summary>Sends a line and returns the line that answers it.</summary>
    public async Task<string> AskAsync(string line, CancellationToken cancellationToken)
    {
        if (_child.HasExited)
        {
            throw await DescribeExitAsync();
        }

        await _child.Process.StandardInput.WriteLineAsync(line);
        return await ReadLineAsync(cancellationToken);
    }

    public async Task<string> ReadLineAsync(CancellationToken cancellationToken) =>
        await WithTimeoutAsync(_child.Process.StandardOutput.ReadLineAsync(cancellationToken).AsTask(), cancellationToken)
        ?? throw await DescribeExitAsync();

    /// <summary>Waits for a successful exit and returns the standard output.</summary>
    public async Task<string> ReadToExitAsync(CancellationToken cancellationToken)
    {
        var output = await WithTimeoutAsync(_child.Process.StandardOutput.ReadToEndAsync(cancellationToken), cancellationToken);
        await _child.Process.WaitForExitAsync(cancellationToken);
        return _child.Process.ExitCode == 0 ? output : throw await DescribeExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _child.KillAsync();
        _child.Dispose();
    }

    private async Task<T> WithTimeoutAsync<T>(Task<T> task, CancellationToken cancellationToken)
    {
        try
        {
            return await task.WaitAsync(Timeout, cancellationToken);
        }
        catch (TimeoutException)
        {
            throw new UsageException($"{_name} did not answer within {Timeout.TotalSeconds:0} s");
        }
    }

    // The reason follows the progress lines and precedes any stack trace.
    private async Task<UsageException> DescribeExitAsync()
    {
        var lines = (await _errors).Trim().Split('\n').TakeWhile(line => !line.StartsWith("   at ", StringComparison.Ordinal));
        return new UsageException($"{_name} failed: {string.Join(" / ", lines.TakeLast(3))}");
    }
}
