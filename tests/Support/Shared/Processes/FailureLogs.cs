using System.Runtime.ExceptionServices;

namespace Orleans.Doozer.Testing;

/// <summary>Keeps a directory's logs if an assertion fails, a wait times out or a request gets no answer before disposal.</summary>
/// <remarks>
/// xunit does not report a test's result to the objects that the test disposes, so this class observes the exceptions of the
/// whole process. An expected timeout, or the failure of a concurrent test, therefore keeps the logs too.
/// </remarks>
internal sealed class FailureLogs : IDisposable
{
    private readonly string _directory;
    private volatile bool _hasFailed;

    public FailureLogs(string directory)
    {
        _directory = directory;
        AppDomain.CurrentDomain.FirstChanceException += Observe;
    }

    /// <summary>Gets the directory to which the disposal copies the logs.</summary>
    public string Destination => $"{_directory}-logs";

    public void Dispose()
    {
        AppDomain.CurrentDomain.FirstChanceException -= Observe;
        if (!_hasFailed)
        {
            return;
        }

        Directory.CreateDirectory(Destination);
        foreach (var log in Directory.GetFiles(_directory, "*.log"))
        {
            File.Copy(log, Path.Combine(Destination, Path.GetFileName(log)), overwrite: true);
        }

        Console.Error.WriteLine($"The logs are kept in {Destination}");
    }

    private void Observe(object? sender, FirstChanceExceptionEventArgs thrown)
    {
        var isUnanswered = thrown.Exception
            is TimeoutException or DoozerUnavailableException or DoozerOutcomeUnknownException or HttpRequestException;
        if (isUnanswered || thrown.Exception.GetType().Namespace == "Xunit.Sdk")
        {
            _hasFailed = true;
        }
    }
}
