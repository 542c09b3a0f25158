using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Streams;

#pragma warning disable CA2007 // Orleans calls a balancer on the scheduler of its pulling manager.

namespace Orleans.Doozer.Streaming;

/// <summary>Assigns the queues as Orleans does, unless that would give one to a silo that lacks the provider.</summary>
internal sealed class QueueBalancer(IServiceProvider services, string provider)
    : QueueBalancerBase(services, services.GetRequiredService<ILogger<QueueBalancer>>()), IStreamQueueBalanceListener
{
    private readonly IStreamQueueBalancer _ring = services.GetRequiredService<IStreamQueueBalancer>();
    private readonly SiloSurvey _survey = services.GetRequiredKeyedService<SiloSurvey>(provider);
    private QueueId[] _queues = [];

    public override async Task Initialize(IStreamQueueMapper queueMapper)
    {
        _queues = [.. queueMapper.GetAllQueues()];
        await _ring.Initialize(queueMapper);
        _ring.SubscribeToQueueDistributionChangeEvents(this);
        _survey.Changed += Notify;
        await base.Initialize(queueMapper);
    }

    public override async Task Shutdown()
    {
        _survey.Changed -= Notify;
        await _ring.Shutdown();
        await base.Shutdown();
    }

    public override IEnumerable<QueueId> GetMyQueues()
    {
        var roles = _survey.GetRoles();
        if (roles.UsesRing)
        {
            return _ring.GetMyQueues();
        }

        return _queues.Where(queue => SiloAddress.Equals(roles.OwnerOf(queue.GetNumericId())));
    }

    public Task QueueDistributionChangeNotification() => NotifyListeners();

    protected override void OnClusterMembershipChange(HashSet<SiloAddress> activeSilos) => Notify();

    private void Notify() => NotifyListeners().Ignore();
}
