using System.Xml;
using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection.Repositories;

namespace Orleans.Doozer;

/// <summary>Stores each key and each revocation of an application in its own file.</summary>
/// <remarks><see cref="IXmlRepository"/> is synchronous. Calls run on the thread pool, so that the caller's synchronization
/// context cannot deadlock them.</remarks>
internal sealed class KeyFiles(
    IDoozer doozer, string directory, KeyEncryption encryption, TimeProvider time, IServiceLifecycle? orleans)
    : IDeletableXmlRepository
{
    private const string Root = "/keys";

    // Without a key ring, every request that protects data blocks a pool thread here. During an outage, reads therefore fail
    // immediately, except for one short attempt in each retry interval.
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan RetryWait = TimeSpan.FromSeconds(1);
    private volatile Outage? _outage;

    /// <summary>Gets the pattern that matches all of the application's files.</summary>
    public string Glob => $"{directory}/*";

    /// <summary>Gets whether the application has a silo or an Orleans client that has not started yet.</summary>
    public bool IsOrleansPending => orleans is { Started.Token.IsCancellationRequested: false };

    public static string DirectoryOf(string application) => DoozerPath.Combine(Root, DoozerPath.Escape(application));

    /// <summary>Waits for the start of the application's silo or Orleans client, which may carry the calls.</summary>
    public Task WaitForOrleansAsync(CancellationToken cancellationToken) =>
        orleans?.Started.WaitAsync(cancellationToken) ?? Task.CompletedTask;

    public IReadOnlyCollection<XElement> GetAllElements() => Read().ConvertAll(file => file.Xml);

    /// <summary>Returns the latest revocation of all keys. Without one, the date is the earliest possible.</summary>
    public (string? Path, DateTimeOffset Date) ReadLatestRevocation() => Read()
        .Where(file => file.Xml.Name == "revocation" && file.Xml.Element("key")?.Attribute("id")?.Value == "*")
        .Select(file => (file.Path, Date: (DateTimeOffset)file.Xml.Element("revocationDate")!))
        .DefaultIfEmpty()
        .MaxBy(revocation => revocation.Date);

    public void StoreElement(XElement element, string friendlyName)
    {
        var path = DoozerPath.Combine(directory, DoozerPath.Escape(friendlyName));
        var value = encryption.Encode(path, element);
        Task.Run(() => doozer.SetAsync(path, value, Revision.Clobber)).GetAwaiter().GetResult();
    }

    /// <summary>Deletes the chosen files in their order, so that a revocation outlives its key if a deletion fails.</summary>
    public bool DeleteElements(Action<IReadOnlyCollection<IDeletableElement>> chooseElements)
    {
        var files = Read().ConvertAll(file => new DeletableFile(file.Path, file.Xml));
        chooseElements(files);
        var chosen = files.Where(file => file.DeletionOrder is not null).OrderBy(file => file.DeletionOrder);
        Task.Run(() => doozer.DeleteFilesAsync(chosen.Select(file => file.Path), default)).GetAwaiter().GetResult();
        return true;
    }

    private List<(string Path, XElement Xml)> Read()
    {
        if (_outage is not { } outage)
        {
            return Task.Run(ReadAsync).GetAwaiter().GetResult();
        }

        if (time.GetElapsedTime(outage.Since) >= RetryInterval)
        {
            // A retry that outlasts the wait continues in the background, and clears the outage if it succeeds.
            _outage = outage with { Since = time.GetTimestamp() };
            var retry = Task.Run(ReadAsync);
            _ = retry.ContinueWith(
                static failed => failed.Exception, default, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
            if (Task.WaitAny(retry, Task.Delay(RetryWait, time)) == 0)
            {
                return retry.GetAwaiter().GetResult();
            }
        }

        throw new DoozerUnavailableException($"Cannot read the Data Protection keys in {directory}: {outage.Reason}");
    }

    private async Task<List<(string Path, XElement Xml)>> ReadAsync()
    {
        var files = new List<DoozerEntry>();
        try
        {
            await foreach (var file in doozer.WalkAsync(Glob).ConfigureAwait(false))
            {
                files.Add(file);
            }
        }
        catch (DoozerUnavailableException exception) when (IsOrleansPending)
        {
            throw new DoozerUnavailableException(
                $"Cannot read the Data Protection keys in {directory} before Orleans has started: {exception.Message}. "
                + "Register hosted services that protect data after UseOrleans or UseOrleansClient.");
        }
        catch (DoozerUnavailableException exception)
        {
            _outage = new(time.GetTimestamp(), exception.Message);
            throw;
        }
        catch (DoozerException exception) when (exception.Code == DoozerErrorCode.AccessDenied)
        {
            throw new DoozerException(
                exception.Code,
                $"Cannot read the Data Protection keys: {exception.Message}. An access token needs --write '{Glob}'.",
                exception);
        }

        _outage = null;
        return encryption.Decode(files).ConvertAll(file => (file.Path, Parse(file.Path, file.Xml)));
    }

    private static XElement Parse(string path, ReadOnlyMemory<byte> xml)
    {
        try
        {
            // Key files copied from PersistKeysToFileSystem start with a byte order mark.
            using var text = new StreamReader(new MemoryStream(xml.ToArray()), detectEncodingFromByteOrderMarks: true);
            return XElement.Load(text);
        }
        catch (XmlException exception)
        {
            // The file may be a revocation, so skipping it could make a revoked key valid again.
            throw new XmlException(
                $"Cannot read the Data Protection file {path}: {exception.Message} Restore or delete the file.", exception);
        }
    }

    private sealed record Outage(long Since, string Reason);

    private sealed record DeletableFile(string Path, XElement Element) : IDeletableElement
    {
        public int? DeletionOrder { get; set; }
    }
}
