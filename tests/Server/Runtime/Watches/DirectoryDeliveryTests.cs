using CsCheck;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Runtime.Directories;
using Xunit.Sdk;

namespace Orleans.Doozer.Runtime.Tests.Watches;

/// <summary>
/// Runs the shipping hierarchy through random writes, deactivations, lost and late calls, short time slices, full buffers and
/// slow subscribers. Each subscriber's events and each grain's files must agree with the log.
/// </summary>
public sealed class DirectoryDeliveryTests
{
    public enum InjectedBug
    {
        None,
        ChangeLost,
        ChangeDuplicated,
    }

    [Fact]
    public void Subscribers_UnderRandomFaults_ReceiveTheirPartOfTheLog() =>
        Gen.Int.Seeded().Sample(seed => RandomRun.Execute(seed, InjectedBug.None), iter: 200, threads: 1);

    [Theory]
    [InlineData(InjectedBug.ChangeLost)]
    [InlineData(InjectedBug.ChangeDuplicated)]
    public void Comparison_WithAnInjectedBug_Fails(InjectedBug bug) => Assert.Throws<EqualException>(() =>
    {
        for (var seed = 0; seed < 10; seed++)
        {
            RandomRun.Execute(seed, bug);
        }
    });

    private sealed class Reader(Subscriber subscriber, Revision from)
    {
        public Subscriber Subscriber => subscriber;

        public Revision From { get; } = from;

        public List<Subscription> Subscriptions { get; } = [];

        public List<Revision> Received { get; } = [];

        public Revision Next { get; set; } = from;

        public Task Woken { get; set; } = Task.CompletedTask;

        public bool Matches(string path) => Subscriptions.Exists(subscription => subscription.Glob.IsMatch(path));
    }

    private sealed class RandomRun(DirectoryHarness harness, Random random, InjectedBug bug)
    {
        private static readonly string[] Directories = ["", "/a", "/a/b", "/a/b/c", "/a/d", "/ab", "/e"];
        private static readonly string[] Patterns = ["*", "**", "x", "**y"];
        private readonly List<Reader> _readers = [];
        private readonly List<GrainCall> _late = [];
        private bool _isInjected;

        private DirectoryTree Tree => harness.Tree;

        public static void Execute(int seed, InjectedBug bug)
        {
            // The smallest heap has room for four directories and about twenty buffered changes.
            var random = new Random(seed);
            var heap = random.Next(2) == 0 ? 400_000 : 1L << 30;
            using var harness = new DirectoryHarness(heap: heap, options: new() { MaxWatchers = 99 });
            new RandomRun(harness, random, bug).Execute();
        }

        private void Execute()
        {
            Action[] actions = [Write, Write, Call, Call, Call, Call, Call, Read, Read, Subscribe, Disturb, CheckFiles];
            for (var step = 0; step < 400; step++)
            {
                Pick(actions)();
            }

            // A reader reads only after a wake-up, so a lost one leaves it incomplete.
            harness.RunAll();
            foreach (var reader in _readers)
            {
                while (reader.Woken.IsCompleted)
                {
                    Read(reader);
                }

                Compare(reader, harness.Head.Next);
            }

            Assert.Equal(0, harness.Memory.WatchBuffers.Used);
        }

        private T Pick<T>(IReadOnlyList<T> choices) => choices[random.Next(choices.Count)];

        private void Write() => harness.Apply([.. Enumerable.Range(0, random.Next(1, 8)).Select(_ =>
            (random.Next(4) == 0 ? WriteKind.Delete : WriteKind.Set, $"{Pick(Directories)}/{Pick(["x", "y"])}"))]);

        private void Subscribe()
        {
            if (_readers.Count > 0 && random.Next(5) < _readers.Count - 1)
            {
                Close(Pick(_readers));
                return;
            }

            var from = new Revision(Math.Max(1, harness.Head.Value + random.Next(-20, 10)));
            var reader = new Reader(Tree.CreateSubscriber(from), from);
            var globs = Enumerable.Range(0, random.Next(1, 4)).Select(_ => $"{Pick(Directories)}/{Pick(Patterns)}").Distinct();
            reader.Subscriptions.AddRange(globs.Select(glob => Tree.Subscribe(reader.Subscriber, Glob.Parse(glob), from)));
            _readers.Add(reader);
        }

        private void Close(Reader reader)
        {
            Compare(reader, reader.Next);
            reader.Subscriptions.ForEach(Tree.Unsubscribe);
            reader.Subscriber.Close();
            _readers.Remove(reader);
        }

        private void Call()
        {
            if (harness.Calls.Count == 0)
            {
                return;
            }

            var call = Pick(harness.Calls);
            harness.Time.AutoAdvanceAmount = TimeSpan.FromMilliseconds(Pick([0, 0, 0.3, 1]));
            if (random.Next(6) == 0)
            {
                _late.Add(call);
                harness.Fail(call);
            }
            else if (bug == InjectedBug.ChangeLost && !_isInjected && call.Batch.Changes is [_, _, ..] changes)
            {
                _isInjected = true;
                harness.Run(call, call.Batch with { Changes = changes[1..] });
            }
            else
            {
                harness.Run(call);
            }
        }

        private void Disturb()
        {
            switch (random.Next(3))
            {
                case 0 when _late.Count > 0:
                    var late = Pick(_late);
                    harness.Activate(late.Path).Apply(late.Batch);
                    break;
                case 1 when harness.Activations.Count > 0:
                    harness.Deactivate(Pick([.. harness.Activations.Keys]));
                    break;
                default:
                    Tree.Sweep();
                    break;
            }
        }

        private void Read()
        {
            if (_readers.Count > 0)
            {
                Read(Pick(_readers));
            }
        }

        private void Read(Reader reader)
        {
            var limit = Pick([1, 3, 1000]);
            var delivery = Tree.Take(reader.Subscriber, limit);
            var (events, next) = ((IReadOnlyList<DoozerEvent>)delivery.Events, delivery.Next);
            if (delivery.HistoryFrom is { } from)
            {
                // On a stopped clock, the scan completes synchronously.
                var scan = HistoryRange.ReadAsync(
                    harness.Machine, from, new(next.Value - 1), limit, reader.Matches, new FakeTimeProvider(), default);
                (_, events, next) = scan.AsTask().Result;
                reader.Subscriber.Rewind(next);
            }

            if (bug == InjectedBug.ChangeDuplicated && !_isInjected && events.Count > 0)
            {
                _isInjected = true;
                reader.Subscriber.Rewind(events[^1].Revision);
            }

            reader.Received.AddRange(events.Select(change => change.Revision));
            reader.Next = next;
            reader.Woken = events.Count > 0 || delivery.HistoryFrom is not null ? Task.CompletedTask : delivery.Woken;
        }

        private void CheckFiles()
        {
            var path = Pick(Directories) is { Length: > 0 } directory ? directory : "/";
            if (Tree.Find(path)?.Activation?.GetFiles(default) is not { Revision.Value: > 0 } files)
            {
                return;
            }

            Assert.True(harness.Machine.History.TryGetView(files.Revision, out var view));
            Assert.Equal(
                view.Walk(Glob.Parse(DoozerPath.Combine(path, "**"))).Select(file => (file.Path, file.Revision)),
                files.WalkSteps(Glob.Everything).OfType<DoozerEntry>().Select(file => (file.Path, file.Revision)));
        }

        private void Compare(Reader reader, Revision end) => Assert.Equal(
            harness.Machine.History.Read(reader.From, int.MaxValue, reader.Matches).Events
                .Select(change => change.Revision).Where(revision => revision < end),
            reader.Received);
    }
}
