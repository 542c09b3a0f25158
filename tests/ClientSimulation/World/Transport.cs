using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Directories;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>Connects a client to the nodes' real request handlers, as the store and watch grains do.</summary>
internal sealed class Transport(
    World world, Machine client, BugInjector bugs, LimitedLink? link = null, OrleansPushes? pushes = null) : IStoreTransport
{
    private readonly Channel[] _channels =
        [.. world.Nodes.Select(node => new Channel(world, client, () => node, bugs, link) { Pushes = pushes })];

    public IStoreChannel this[int index] => _channels[index % _channels.Length];

    public IWatchChannel GetWatchChannel(string node) => _channels[Array.FindIndex(world.Nodes, each => each.Id.Value == node)];

    /// <summary>A channel whose calls go to the node that <paramref name="route"/> returns at that moment.</summary>
    internal class Channel(World world, Machine client, Func<Node> route, BugInjector bugs, LimitedLink? link = null)
        : IStoreChannel, IWatchChannel
    {
        // The credit is small, so that pushed pages often alternate with requests.
        private const int Credit = 4;
        private Node? _node;

        /// <summary>The client's observer, or null if the nodes push pages as the client port does.</summary>
        public OrleansPushes? Pushes { get; init; }

        /// <summary>The size of the writes that wait for their replies.</summary>
        protected int PendingBytes { get; private set; }

        // One node neither pushes pages nor confirms a predecessor, so that clients mix those code paths with their fallbacks.
        private bool UsesNoShortcuts => _node == world.Nodes[0];

        public Task<WriteReply> Write(WriteRequest request, CancellationToken cancellationToken) =>
            Call(async to =>
            {
                var reply = await to.Store.WriteAsync(bugs.Apply(request), default);
                world.Claims.Answered(request, reply);
                return reply;
            }, request.Transaction.SizeBytes);

        public Task<WriteReply[]> WriteAll(WriteRequest[] requests) => Call(async to =>
        {
            var replies = await BatchRequests.WriteAsync(to.Store, [.. requests.Select(bugs.Apply)]);
            foreach (var (request, reply) in requests.Zip(replies))
            {
                world.Claims.Answered(request, reply);
            }

            return replies;
        }, requests.Sum(request => request.Transaction.SizeBytes));

        public Task<LeaseReply> Leases(LeaseRequest request) => Call(to => to.Store.RequestLeasesAsync(bugs.Apply(request)));

        public virtual Task<GetReply> Get(PathRequest request, CancellationToken cancellationToken) =>
            Call(to => to.Reads.GetAsync(request, default));

        public virtual Task<GetReply?[]> GetAll(PathRequest[] requests) =>
            Call(to => BatchRequests.ReadAsync(to.Reads, requests));

        public Task<StatReply> Stat(PathRequest request, CancellationToken cancellationToken) =>
            Call(to => to.Reads.StatAsync(request, default));

        public Task<ListReply> List(PathRequest request, CancellationToken cancellationToken) =>
            Call(async to =>
            {
                var reply = await to.Reads.ListAsync(request, default);
                return bugs.Apply(UsesNoShortcuts ? reply with { BeforeExists = false } : reply);
            });

        public Task<WalkReply> Walk(WalkRequest request, CancellationToken cancellationToken) =>
            Call(to => to.Reads.WalkAsync(request, default));

        public Task<ReadStatus> Position(DoozerRead read, CancellationToken cancellationToken) =>
            Call(to => to.Reads.PositionAsync(bugs.ApplyToPosition(read), default));

        public virtual Task<RouteReply> Route() => Call(async to => new RouteReply(
            to.Store.Self.Value,
            [.. world.Nodes.Select(each => each.Id.Value)],
            await to.Reads.PositionAsync(DoozerRead.Local, default))
        {
            SupportsAdd = true,
        });

        public Task<WatchReply> Wait(WatchRequest request, CancellationToken cancellationToken) =>
            Call(to => to.Store.WatchAsync(bugs.Apply(request, to.Store.Status.OldestRevision), default));

        public Task<WatchStreamChanged> Change(WatchStreamChange change) => Call(to =>
        {
            if (change.Number == 1)
            {
                world.Note($"{client.Name} opens a watch stream at {to.Store.Self}");
            }

            return Task.FromResult(to.Store.Streams.Change(bugs.Apply(change)));
        });

        public Task<WatchStreamReply> Follow(WatchStreamRequest request, CancellationToken cancellationToken) =>
            Call(to => ReadPageAsync(to, request, sink: null));

        public Task<WatchStreamReply> FollowWithCredit(WatchStreamRequest request, Action<WatchStreamReply> onPushed) =>
            Pushes?.Observer.FollowAsync(request, FollowOverOrleansAsync, bugs.Apply(onPushed))
                ?? FollowOverTcpAsync(request, onPushed);

        private Task<WatchStreamReply> FollowOverOrleansAsync(WatchStreamRequest request) => Call(async to =>
        {
            if (UsesNoShortcuts || request.Observer.IsDefault)
            {
                return await ReadPageAsync(to, request, sink: null);
            }

            return bugs.Apply(await to.Store.Streams.PushAsync(request, Pushes!, leaving: default, default));
        });

        /// <summary>
        /// Lets the node push pages as the client port does. A page or a reply never overtakes an earlier page.
        /// </summary>
        private async Task<WatchStreamReply> FollowOverTcpAsync(WatchStreamRequest request, Action<WatchStreamReply> onPushed)
        {
            var pushed = 0;
            var delivered = Task.CompletedTask;
            var last = await Call(to => ReadPageAsync(to, request, UsesNoShortcuts ? null : page => TryPush(to, page)));
            await delivered;
            return last;

            bool TryPush(NodeProcess node, WatchStreamReply page)
            {
                if (pushed == Credit)
                {
                    return false;
                }

                pushed++;
                var sent = world.Network.PushAsync(client, node, _ => Task.FromResult(bugs.Apply(page)));
                delivered = DeliverAsync(delivered, sent, bugs.Apply(onPushed));
                return true;
            }
        }

        private static async Task DeliverAsync(Task previous, Task<WatchStreamReply> page, Action<WatchStreamReply> onPushed)
        {
            await previous;
            onPushed(await page);
        }

        private async Task<WatchStreamReply> ReadPageAsync(NodeProcess node, WatchStreamRequest request, PageSink? sink)
        {
            var reply = await node.Store.Streams.FollowAsync(request, sink, default);
            return bugs.Apply(reply);
        }

        private async Task<T> Call<T>(Func<NodeProcess, Task<T>> call, int bytes = 0)
        {
            var node = route();
            _node = node;
            if (link is not null)
            {
                await link.SendAsync(node, bytes);
            }

            if (world.Network.Distances.TryGetValue(node, out var distance))
            {
                await Task.Delay(distance, client);
            }

            PendingBytes += bytes;
            try
            {
                return await world.Network.CallAsync(client, node, call);
            }
            finally
            {
                PendingBytes -= bytes;
            }
        }
    }
}
