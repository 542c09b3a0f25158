using Orleans.Doozer.Viewer;

namespace Doozer.Silo.Web;

/// <summary>The web UI of this process, if it has one. It outlives the silo, which may restart inside the process.</summary>
/// <param name="Running">The web UI, or null if it is disabled or its default address is in use.</param>
/// <param name="Notice">The startup message for the operator, or null if the web UI is disabled.</param>
internal sealed record OptionalWebUi(WebUi? Running, string? Notice) : IAsyncDisposable
{
    /// <summary>Starts the web UI, unless it is disabled.</summary>
    /// <exception cref="SettingsException">The address given with -w cannot be bound.</exception>
    public static async Task<OptionalWebUi> StartAsync(SiloSettings settings, ViewerNode node, Action<ILoggingBuilder> logging)
    {
        if (settings.Web is not { } web)
        {
            return new(null, null);
        }

        try
        {
            var running = await WebUi.StartAsync(settings.Node, web, node, logging);
            return new(running, running.Notice);
        }
        catch (IOException exception) when (web.IsDefault)
        {
            // The web UI is optional, so several nodes on one machine can all serve without -w.
            return new(null, $"no web UI: {exception.Message}; choose another address with -w, or disable it with -w false");
        }
        catch (IOException exception)
        {
            throw new SettingsException($"-w: {exception.Message}; choose another address, or disable the web UI with -w false");
        }
    }

    public ValueTask DisposeAsync() => Running?.DisposeAsync() ?? ValueTask.CompletedTask;
}
