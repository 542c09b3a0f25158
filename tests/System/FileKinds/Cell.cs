using System.Net;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.TestingHost;
using Orleans.Storage;

namespace Orleans.Doozer.SystemTests.FileKinds;

/// <summary>
/// One file of a kind, and what a route did to it. The file is a grain's state and a number, so that all routes apply to it. It
/// was plain at revision <see cref="First"/>, and got its property with the next write.
/// </summary>
internal sealed class Cell
{
    public const string StateName = "state";

    // The zeros make a value compressible.
    public static readonly string Earlier = "4".PadLeft(2000, '0');
    public static readonly string Now = "5".PadLeft(2000, '0');
    public static readonly string Next = "6".PadLeft(2000, '0');

    private static int _cells;

    private readonly FileKind _kind;
    private readonly string _storage;
    private readonly GrainId _grain;
    private readonly string _partner;
    private DoozerEntry? _beforeRoute;
    private TimeProvider _time = TimeProvider.System;

    private Cell(TwoClusters clusters, FileKind kind)
    {
        Clusters = clusters;
        _kind = kind;
        _storage = kind switch
        {
            FileKind.Versioned => TwoClusters.VersionedStorage,
            FileKind.UniqueKey => TwoClusters.KeyedStorage,
            _ => TwoClusters.Storage,
        };
        var number = Interlocked.Increment(ref _cells);
        var storage = OrleansFiles.StorageDirectory(clusters.Service, _storage);
        _grain = GrainId.Create("account", $"{number}-a");
        Path = OrleansFiles.StateFile(storage, $"{_grain}", StateName);

        // This is no state, because the repair of one grain need not include another grain.
        _partner = $"{storage}/account%2F{number}-b/ledger/{StateName}";
        Glob = $"{storage}/account%2F{number}-?/**";
    }

    public TwoClusters Clusters { get; }

    public IDoozer Client => Clusters.Source.Client;

    public string Path { get; }

    public string Directory => DoozerPath.Parent(Path);

    /// <summary>Gets the directories of the file and of the other file of its transaction.</summary>
    public string[] Directories => _kind == FileKind.InTransaction ? [Directory, DoozerPath.Parent(_partner)] : [Directory];

    /// <summary>Gets the glob of the files in <see cref="Directories"/>.</summary>
    public string Glob { get; }

    public string Query => $"path={Uri.EscapeDataString(Path)}&revision={Before.Revision}";

    /// <summary>Gets a lease of the cell's own. Only a leased file is bound to it.</summary>
    public LeaseId Lease { get; } = LeaseId.Create();

    public Revision First { get; private set; }

    /// <summary>Gets the file with its property.</summary>
    public DoozerEntry Before { get; private set; } = null!;

    /// <summary>Gets or sets the store that has the result, if the route copies the file.</summary>
    public StoreView? Copy { get; set; }

    public bool IsRefused { get; private set; }

    public StringBuilder Messages { get; } = new();

    public StoreView Current => Clusters.Source.Node(0).Store.Current;

    public static async Task<Cell> CreateAsync(TwoClusters clusters, FileKind kind)
    {
        var cell = new Cell(clusters, kind);
        await cell.WriteAsync();
        Assert.False(cell.IsRefused, $"{cell.Messages}");
        cell.Before = cell.Current.GetEntry(cell.Path)!;
        cell._beforeRoute = cell.Before;
        cell.Messages.Clear();
        Assert.True(cell.HasProperty(cell.Current), $"the file is not {kind}");
        return cell;
    }

    /// <summary>Returns the letter of the outcome, or ! for one that is never right.</summary>
    public char Judge()
    {
        var view = Copy ?? Current;
        var file = view.GetEntry(Path);
        var isUntouched = Current.GetEntry(Path)?.Revision == _beforeRoute?.Revision;
        if (IsRefused)
        {
            return isUntouched && Copy?.GetEntry(Path) is null ? 'R' : '!';
        }

        if (HasProperty(view))
        {
            return isUntouched && Copy is null ? 'U' : 'K';
        }

        if (file is null)
        {
            return $"{Messages}".Contains("1 expiring file", StringComparison.Ordinal) ? 'N' : 'G';
        }

        // A state that inherits the deadline of a tombstone would disappear.
        return file.Lease != 0 && !OrleansFiles.IsCleared(Path, file.Value.Span) ? '!' : 'C';
    }

    public string Line(string value) => $"{Path} {value}\n";

    /// <summary>Deletes the file before the route runs, and returns the last revision that had it.</summary>
    public async Task<Revision> DeleteAsync()
    {
        var last = await Client.RevisionAsync();
        await Client.Transaction().Delete(Path).CommitAsync();
        _beforeRoute = null;
        return last;
    }

    public Task<string> RunAsync(params string[] command) => PipeAsync("", command);

    /// <summary>Runs <c>doozer delall --older-than</c> on a day when all files are old.</summary>
    public Task<string> DeleteByAgeAsync(string glob)
    {
        _time = new NextYear();
        return RunAsync("delall", glob, "--older-than", "30d");
    }

    public Task<string> PipeAsync(string input, params string[] command) => PipeAsync(Clusters.Source, input, command);

    /// <summary>Runs the CLI in this process, and returns its standard output.</summary>
    public async Task<string> PipeAsync(DoozerTestCluster cluster, string input, params string[] command)
    {
        using var output = new MemoryStream();
        using var error = new MemoryStream();
        var console = new global::Doozer.Cli.CliConsole(new MemoryStream(Encoding.UTF8.GetBytes(input)), output, error)
        {
            Time = _time,
            Variable = name => name == "DOOZER_ENCRYPTION_KEY" ? Clusters.Keys : null,
        };
        var exitCode = await global::Doozer.Cli.Program.RunAsync(["-a", cluster.ConnectionString, .. command], console, default)
            .WaitAsync(TestTimes.Hang);
        IsRefused |= exitCode is not (global::Doozer.Cli.ExitCode.Success or global::Doozer.Cli.ExitCode.NoFile);
        Messages.Append(Encoding.UTF8.GetString(error.ToArray()));
        return Encoding.UTF8.GetString(output.ToArray());
    }

    public Task PostAsync(string address, object body) => SendAsync(HttpMethod.Post, address, body);

    public async Task SendAsync(HttpMethod method, string address, object? body = null)
    {
        using var request = new HttpRequestMessage(method, address);
        request.Content = body switch
        {
            null => null,
            string text => new StringContent(text),
            _ => JsonContent.Create(body),
        };
        using var response = await Clusters.Http.SendAsync(request);
        Messages.Append(await response.Content.ReadAsStringAsync());
        Assert.True(response.StatusCode < HttpStatusCode.InternalServerError, $"{Messages}");
        IsRefused = !response.IsSuccessStatusCode;
    }

    public async Task AddAsync()
    {
        try
        {
            await Client.CommitAsync(new([], [new(WriteKind.Add, Path, "1"u8.ToArray())], []));
        }
        catch (DoozerException exception) when (exception.Code == DoozerErrorCode.BadCounter)
        {
            IsRefused = true;
        }
    }

    public async Task AddAsync(Counter counter)
    {
        try
        {
            Assert.Equal(6, await counter.AddAsync(1));
        }
        catch (FormatException exception)
        {
            Messages.Append(exception.Message);
            IsRefused = true;
        }
    }

    /// <summary>Reads the state as a grain does, and then writes it, or clears it for null.</summary>
    public async Task ChangeStateAsync(string? value)
    {
        var storage = Clusters.Source.Node(0).Services.GetRequiredKeyedService<IGrainStorage>(_storage);
        var state = new GrainState<Text>(new());
        await storage.ReadStateAsync(StateName, _grain, state);
        state.State = new() { Value = value };
        if (value is null)
        {
            await storage.ClearStateAsync(StateName, _grain, state);
        }
        else
        {
            await storage.WriteStateAsync(StateName, _grain, state);
        }
    }

    private async Task WriteAsync()
    {
        if (_kind == FileKind.Versioned && !new StoreVersions(Current).Covers(Path))
        {
            await RunAsync("versions", "add", DoozerPath.Parent(Directory));
        }

        var first = Client.Transaction().Set(Lease.Path, LeaseFile.Format(TimeSpan.FromHours(1), "test")).Set(Path, Earlier);
        if (_kind == FileKind.InTransaction)
        {
            first.Set(_partner, Earlier);
        }

        First = (await first.CommitAsync()).Revision;

        // A rollback may take two writes with the same time and author for one transaction.
        await Clusters.Source.DefaultStore.AdvanceTimeAsync(TimeSpan.FromMilliseconds(1));
        await (_kind switch
        {
            FileKind.Leased => Client.Transaction().Set(Path, Now, Lease).CommitAsync(),

            // No route uses this TTL, so none can give the file the same deadline by chance.
            FileKind.Expiring => RunAsync("put", "--ttl", "5h", Path, Now),
            FileKind.Encrypted => RunAsync("put", "--encrypt", Path, Now),
            FileKind.Compressed => RunAsync("put", "--compress", Path, Now),
            FileKind.Cleared => ChangeStateAsync(null),
            FileKind.InTransaction => Client.Transaction().Set(Path, Now).Set(_partner, Now).CommitAsync(),
            FileKind.UniqueKey =>
                Client.Transaction().Set(OrleansFiles.FenceFile(DoozerPath.Parent(Directory), 1), "").Set(Path, Now).CommitAsync(),
            _ => Client.SetAsync(Path, Now, Revision.Clobber),
        });
    }

    private bool HasProperty(StoreView view)
    {
        if (_kind == FileKind.Versioned)
        {
            return new StoreVersions(view).ChangesIn(Path).Any(change => change.Previous?.Text == Earlier);
        }

        if (view.GetEntry(Path) is not { } file)
        {
            return false;
        }

        return _kind switch
        {
            FileKind.Plain => file.Lease == 0 && !EncryptedValue.HasPrefix(file.Value.Span),
            FileKind.Leased => view.LeaseOf(Path) == Lease,
            FileKind.Expiring => file.ExpiresAt is not null && file.ExpiresAt == Before.ExpiresAt,
            FileKind.Encrypted => EncryptedValue.HasPrefix(file.Value.Span),

            // Encryption hides the prefix of compression, but not its effect.
            FileKind.Compressed => file.Value.Length < Now.Length
                && file.DecodeValue(EncryptionKeys.Parse(Clusters.Keys)).Length == Now.Length,
            FileKind.Cleared => OrleansFiles.IsCleared(Path, file.Value.Span) && file.ExpiresAt is not null,
            FileKind.UniqueKey => file.Text != Earlier,
            _ => view.GetEntry(_partner) is { } partner && (partner.Text == Earlier) == (file.Text == Earlier),
        };
    }

    private sealed class NextYear : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddYears(1);
    }
}
