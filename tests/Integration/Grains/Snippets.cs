using Microsoft.AspNetCore.Builder;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Integration.Tests.Grains;

/// <summary>The manual's code for grains. <see cref="GuideTests"/> runs <see cref="ExportGrain"/> and the filter.</summary>
internal static class Snippets
{
    public static async Task<string?> ReadAsync(IClusterClient client)
    {
        // From an Orleans client: every directory is a grain.
        var reply = await client.GetGrain<IDirectoryGrain>("/shop").Get("greeting");
        return reply.Entry?.Text;
    }

    public static async Task WriteAsync(IClusterClient client)
    {
        var write = new WriteRequest(default, WriteKind.Set, "/shop/greeting", "hello"u8.ToArray(), Revision.Clobber);
        var written = await client.GetGrain<IStoreGrain>("default").Write(write, CancellationToken.None);
        Assert.Equal(DoozerErrorCode.None, written.Error);
    }

    public static void MapImport(WebApplication app)
    {
        app.MapPost("/imports/{shop}", (string shop, IGrainFactory grains) => grains.GetGrain<IImportGrain>(shop).RunAsync());
    }

    public static void RequireTenant(ISiloBuilder silo)
    {
        silo.AddIncomingGrainCallFilter(call =>
            call.IsDoozerCall() || call.TargetId.IsSystemTarget() || RequestContext.Get("tenant") is not null
                ? call.Invoke()
                : throw new UnauthorizedAccessException("The call has no tenant."));
    }
}

public interface IImportGrain : IGrainWithStringKey
{
    Task<bool> RunAsync();
}

public sealed class ImportGrain(GrainDoozer doozer) : Grain, IImportGrain
{
    public async Task<bool> RunAsync()
    {
        await using var held = await doozer.AcquireLockAsync("import");

        // The transaction fails if the lock was lost.
        var result = await held.Transaction().Set("/imports/last", this.GetPrimaryKeyString()).CommitAsync();
        return result.Succeeded;
    }
}

public interface IExportGrain : IGrainWithStringKey
{
    Task StartAsync();
}

// Your outside system. It must reject a token that is lower than the highest one it has seen.
public interface IArchive
{
    // With replace, the changes are all current files of the shop, and any other file was deleted.
    Task WriteAsync(Revision token, IReadOnlyList<DoozerEvent> changes, bool replace);
}

[GenerateSerializer]
public sealed class ExportState
{
    [Id(0)]
    public Revision Cursor { get; set; }
}

[KeepAlive]
public sealed class ExportGrain(GrainDoozer doozer, IArchive archive) : Grain<ExportState>, IExportGrain
{
    private IDoozerLock _held = null!;

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        var shop = this.GetPrimaryKeyString();
        _held = await doozer.AcquireLockAsync($"export-{shop}", cancellationToken);
        await ReadStateAsync();    // The previous holder may have advanced the cursor.
        doozer.Watch(
            new($"/orders/{shop}/**") { From = State.Cursor, ProgressInterval = 10_000 },
            onEvents: (events, _) => ExportAsync(events, events[^1].Revision, replace: false),
            onReset: (all, _) => ExportAsync(all.Changes, all.Revision, replace: true));
    }

    public Task StartAsync() => Task.CompletedTask;

    private async Task ExportAsync(IReadOnlyList<DoozerEvent> events, Revision last, bool replace)
    {
        _held.Lost.ThrowIfCancellationRequested();
        var changes = events.Where(each => each.Kind != DoozerEventKind.Progress).ToList();
        if (changes.Count > 0 || replace)
        {
            await archive.WriteAsync(_held.Token, changes, replace);
        }

        State.Cursor = last.Next;
        await WriteStateAsync();
    }
}
