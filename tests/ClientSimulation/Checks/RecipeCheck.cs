using System.Globalization;
using System.Text;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>No addition is lost, items arrive at most once and in order, and no process passes a barrier early.</summary>
internal sealed class RecipeCheck(World world, int workers)
{
    public const string Counter = "/counter";
    public const string Backlog = "/backlog";
    private const int MaxWaiterRequests = 100;
    private readonly HashSet<long> _counts = [];
    private readonly HashSet<string> _taken = [];
    private readonly Dictionary<AppProcess, Revision> _lastTaken = [];
    private readonly Dictionary<string, int> _arrivals = [];
    private int _additions;
    private int _items;
    private int _possibleLosses;

    private IEnumerable<DoozerEvent> Enqueued => world.Log.Changes
        .Where(change => change.Kind == DoozerEventKind.Set && change.Path.StartsWith(Backlog, StringComparison.Ordinal));

    public void Adding() => _additions++;

    public void Added(long value)
    {
        world.Count("additions");
        Require(_counts.Add(value), $"the counter returned {value} twice");
    }

    public void VerifyCounter()
    {
        var text = world.Log.Changes.FindLast(change => change.Path == Counter)?.Text ?? "0";
        var value = long.Parse(text, CultureInfo.InvariantCulture);
        Require(value >= _counts.Count && value <= _additions, $"the counter is {value} after {_counts.Count} additions");
    }

    public byte[] NewItem()
    {
        _items++;
        return Encoding.UTF8.GetBytes($"item {_items}");
    }

    public void Took(AppProcess process, ReadOnlyMemory<byte> value)
    {
        var item = Encoding.UTF8.GetString(value.Span);
        var revision = Enqueued.Single(change => change.Text == item).Revision;
        world.Count("items");
        Require(_taken.Add(item), $"{item} was delivered twice");
        Require(revision > _lastTaken.GetValueOrDefault(process), $"{item} was delivered out of order");
        _lastTaken[process] = revision;
    }

    public void MayHaveLostItem() => _possibleLosses++;

    public string? FindUndelivered() => Enqueued.Count() > _taken.Count + _possibleLosses ? "an item was not delivered" : null;

    public void Arrived(string point) => _arrivals[point] = _arrivals.GetValueOrDefault(point) + 1;

    public void Passed(string point) => Require(_arrivals[point] == workers, $"a process passed {point} before all had arrived");

    public void BeforeOpening(string path, Task waiting, int requests)
    {
        Require(!waiting.IsCompleted, $"a process passed the closed {path}");
        Require(requests <= MaxWaiterRequests, $"a process sent {requests} requests while it waited at {path}");
    }

    private void Require(bool condition, string violation)
    {
        if (!condition)
        {
            world.Fail(nameof(RecipeCheck), violation);
        }
    }
}
