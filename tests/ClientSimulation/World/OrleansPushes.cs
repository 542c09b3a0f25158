using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// Stands for the nodes' reference to one client's real <see cref="PageObserver"/>. Each page is a one-way call, which is ordered
/// neither with other pages nor with the reply.
/// </summary>
internal sealed class OrleansPushes(World world, Machine client, BugInjector bugs) : IPageObserver
{
    public PageObserver Observer { get; } = new(_ => GrainId.Create("observer", client.Name), client, NullLogger.Instance);

    public Task OnPage(long request, WatchStreamReply page)
    {
        world.Count("pages pushed over Orleans");
        foreach (var delay in world.Network.PageFaults.DrawDelays(client))
        {
            world.Network.SendOneWay(client, delay, () => Observer.OnPage(request, bugs.ApplyOnArrival(request, page)));
        }

        return Task.CompletedTask;
    }
}
