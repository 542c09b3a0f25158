using System.Text;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Views.Tests;

/// <summary>A view of fixed states. A test can hold the first request of each step.</summary>
internal sealed class ScriptedView : IViewStore, IDisposable
{
    private static readonly StateSource Source = new(new("shop", "Default"), GrainType.Create("account"), "state");

    private bool _hasJustLoaded;

    public ScriptedView()
    {
        var rows = new RowProjector(
            Source, this, ValueCodec.Create(), new TextStates(), static (grain, state) => (grain, TextStates.Accept(state)));
        Follower = new("the view", Source, new(Source, this, rows), Time, step => step());
    }

    public FakeTimeProvider Time { get; } = new();

    public ViewFollower Follower { get; }

    /// <summary>Gets the states by their grains' keys. All have the revision 1.</summary>
    public SortedDictionary<string, string> States { get; } = new(StringComparer.Ordinal);

    public Queue<(TaskCompletionSource<ReadStatus> Answer, CancellationToken Token)> Requests { get; } = [];

    public bool IsHeld { get; set; }

    public string Cluster { get; set; } = "first";

    private ReadStatus Status => new(default, null, new(1), 0, Cluster);

    public static StoredState StateOf(string key)
    {
        var grain = GrainId.Create(Source.Type, key);
        return new(Source.Files.Of(grain, Source.StateName), grain, Source.StateName);
    }

    public Task<ReadStatus> ReadStatusAsync(CancellationToken cancellationToken)
    {
        // A step that completes a load reads the status again.
        if (!IsHeld || _hasJustLoaded)
        {
            _hasJustLoaded = false;
            return Task.FromResult(Status);
        }

        var answer = new TaskCompletionSource<ReadStatus>();
        Requests.Enqueue((answer, cancellationToken));
        return answer.Task;
    }

    public Task<ChangePage> ReadChangesAsync(string glob, Revision from, string? cluster, CancellationToken cancellationToken) =>
        throw new NotSupportedException("the revision never changes");

    public Task<DoozerPage> ReadPageAsync(string glob, string? after, Revision revision, CancellationToken cancellationToken)
    {
        _hasJustLoaded = true;
        return Task.FromResult(new DoozerPage([.. ListFiles()], revision, HasMore: false));
    }

    public Task<DoozerEntry?> GetAsync(string path, Revision revision, CancellationToken cancellationToken) =>
        Task.FromResult(ListFiles().SingleOrDefault(file => file.Path == path));

    /// <summary>Answers the oldest held request, on a thread without a context, so that its step continues at once.</summary>
    public Task AnswerAsync(Exception? failure = null) => Task.Run(() =>
    {
        var answer = Requests.Dequeue().Answer;
        return failure is null ? answer.TrySetResult(Status) : answer.TrySetException(failure);
    });

    public void Dispose() => Follower.Dispose();

    private IEnumerable<DoozerEntry> ListFiles() =>
        States.Select(state => new DoozerEntry(StateOf(state.Key).Path, Encoding.UTF8.GetBytes(state.Value), new(1)));
}
