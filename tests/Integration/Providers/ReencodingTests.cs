using System.Globalization;
using CsCheck;
using Microsoft.Extensions.Time.Testing;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>Tests that a change of a state's encoding is no change of the state, and that every other change still is one.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class ReencodingTests(SingleNode shared) : IClassFixture<SingleNode>, IDisposable
{
    private const string Name = "cart";
    private static readonly GrainId Grain = GrainId.Parse("cart/1");
    private static readonly string[] Keys = [EncryptionKeys.Generate(), EncryptionKeys.Generate()];

    private static readonly ValueCodec[] Codecs =
    [
        ValueCodec.Create(EncryptionKeys.Parse($"{Keys[0]},{Keys[1]}")),
        ValueCodec.Create(EncryptionKeys.Parse($"{Keys[1]},{Keys[0]}")),
    ];

    private static readonly Encoding Plain = new(Compress: false, Key: null);
    private static readonly Encoding Encrypted = new(Compress: false, Key: 0);

    private readonly DoozerClient _encoder = new(shared.Cluster.ClusterClient, new() { Author = AuthorName.OfEncoder("test") });

    private enum Action
    {
        Read,
        Write,
        Clear,
        Reencode,
        ReencodeWithAToken,
    }

    private IActivatorProvider Activators => shared.Cluster.GetService<IActivatorProvider>(0);

    public void Dispose() => _encoder.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task WriteOrClear_AfterAnEncryptionAndItsUndo_Succeeds(bool clears)
    {
        var files = NewFiles();
        var storage = Storage(files, Plain);
        var state = new GrainState<Cart>(CartOf(1));
        await storage.WriteStateAsync(Name, Grain, state);
        await ReencodeAsync(files, Encrypted, isDeclared: true);
        await ReencodeAsync(files, Plain, isDeclared: true);

        // An event log keeps only the ETag.
        var next = new GrainState<Cart>(CartOf(2), state.ETag);
        await (clears ? storage.ClearStateAsync(Name, Grain, next) : storage.WriteStateAsync(Name, Grain, next));

        Assert.Equal(clears ? null : 2, await ReadStoredAsync(files));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Write_OfAMigratedGrainAfterAnEncryption_SucceedsUnlessTheStateHasChanged(bool hasChanged)
    {
        var files = NewFiles();
        var storage = Storage(files, Plain);
        var state = new GrainState<Cart>(CartOf(1));
        await storage.WriteStateAsync(Name, Grain, state);

        // Only the ETag's text reaches the other silo.
        var migrated = new GrainState<Cart>(CartOf(1), new(state.ETag.AsSpan()));
        if (hasChanged)
        {
            state.State = CartOf(2);
            await storage.WriteStateAsync(Name, Grain, state);
        }

        await ReencodeAsync(files, Encrypted, isDeclared: true);

        Assert.Equal(!hasChanged, await TryWriteAsync(files, new(Action.Write, 0, 3, Plain), migrated));
        Assert.Equal(hasChanged ? 2 : 3, await ReadStoredAsync(files));
    }

    [Fact]
    public async Task Write_WithAnEarlierEtagOfTheSameHolder_IsNotTakenForAReencoding()
    {
        var files = NewFiles();
        var storage = Storage(files, Plain);
        var state = new GrainState<Cart>(CartOf(1));
        await storage.WriteStateAsync(Name, Grain, state);
        var earlier = state.ETag;
        state.State = CartOf(2);
        await storage.WriteStateAsync(Name, Grain, state);
        await ReencodeAsync(files, Encrypted, isDeclared: true);

        state.ETag = earlier;

        await Assert.ThrowsAsync<InconsistentStateException>(() => storage.WriteStateAsync(Name, Grain, state));
    }

    [Fact]
    public async Task Write_AnotherActivationRewritesTheReencodedStateMeanwhile_IsFenced()
    {
        var files = NewFiles();
        var state = new GrainState<Cart>(CartOf(1));
        await Storage(files, Plain).WriteStateAsync(Name, Grain, state);
        var attempts = 0;

        await Assert.ThrowsAsync<InconsistentStateException>(() => DeleteLateAsync(files, state, InterfereAsync));

        async Task InterfereAsync()
        {
            attempts++;
            if (attempts <= 2)
            {
                await ReencodeAsync(files, Encrypted, isDeclared: attempts == 1);
            }
        }
    }

    [Fact]
    public async Task Write_ReencodedWithAnUnknownKey_ConflictsAndNamesTheKey()
    {
        var files = NewFiles();
        var state = new GrainState<Cart>(CartOf(1));
        var storage = new DoozerGrainStorage(shared.Client, files, new CartSerializer(), Activators, new FakeTimeProvider())
        {
            Codec = new(() => null),
        };
        await storage.WriteStateAsync(Name, Grain, state);
        await ReencodeAsync(files, Encrypted, isDeclared: true);

        var error = await Assert.ThrowsAsync<InconsistentStateException>(() => storage.WriteStateAsync(Name, Grain, state));

        Assert.Contains(Codecs[0].RequireFirstKey().Id, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Write_FileIsReencodedBeforeEveryAttempt_GivesUp()
    {
        var files = NewFiles();
        var state = new GrainState<Cart>(CartOf(1));
        await Storage(files, Plain).WriteStateAsync(Name, Grain, state);
        var attempts = 0;

        await Assert.ThrowsAsync<InconsistentStateException>(() => DeleteLateAsync(files, state, InterfereAsync));

        Assert.Equal(5, attempts);

        async Task InterfereAsync()
        {
            attempts++;
            await ReencodeAsync(files, Encrypted, isDeclared: true);
        }
    }

    [Fact]
    public async Task TwoActivations_InterleavedWithReencodings_LoseNoUpdateAndNeverWriteOverOtherBytes()
    {
        var encodings = Gen.Select(Gen.Bool, Gen.Int[-1, 1], (compress, key) => new Encoding(compress, key < 0 ? null : key));

        // With only three values, different writes often have the same bytes.
        var steps = Gen.Select(Gen.Enum<Action>(), Gen.Int[0, 1], Gen.Int[1, 3], encodings, (a, b, c, d) => new Step(a, b, c, d));

        await steps.Array[10, 30].Seeded().SampleAsync(RunAsync, iter: 150, threads: 4);
    }

    // The note makes the state large enough to be compressed.
    private static Cart CartOf(int value) => new() { Note = new((char)('0' + value), 300) };

    private static int? ValueOf(GrainState<Cart> state) =>
        state.RecordExists ? int.Parse(state.State!.Note[..1], CultureInfo.InvariantCulture) : null;

    private async Task RunAsync(Step[] steps)
    {
        var files = NewFiles();
        Activation[] activations = [new(), new()];
        int? stored = null;
        var encoding = Plain;
        var isDeclared = false;
        foreach (var step in steps)
        {
            var activation = activations[step.Activation];
            if (step.Action == Action.Read)
            {
                await Storage(files, step.Encoding).ReadStateAsync(Name, Grain, activation.State);
                Assert.Equal(stored, ValueOf(activation.State));
                activation.Learn(stored, encoding);
            }
            else if (step.Action is Action.Write or Action.Clear)
            {
                var looksReencoded = stored is not null && (isDeclared || encoding != activation.Encoding);
                var mustSucceed = activation.IsCurrent || (activation.Basis == stored && looksReencoded);
                var succeeded = await TryWriteAsync(files, step, activation.State);
                Assert.False(succeeded && activation.Basis != stored, "The write was based on other bytes.");
                Assert.Equal(mustSucceed, succeeded);
                if (succeeded)
                {
                    stored = step.Action == Action.Write ? step.Value : null;
                    Change(step);
                    activation.Learn(stored, encoding);
                }
            }
            else if (stored is not null)
            {
                await ReencodeAsync(files, step.Encoding, isDeclared: step.Action == Action.Reencode);
                Change(step);
            }

            Assert.Equal(stored, await ReadStoredAsync(files));
        }

        void Change(Step step)
        {
            encoding = step.Encoding;
            isDeclared = step.Action == Action.Reencode;
            Array.ForEach(activations, activation => activation.IsCurrent = false);
        }
    }

    private async Task<bool> TryWriteAsync(StateFiles files, Step step, GrainState<Cart> state)
    {
        var storage = Storage(files, step.Encoding);
        state.State = CartOf(step.Value);
        try
        {
            await (step.Action == Action.Clear
                ? storage.ClearStateAsync(Name, Grain, state)
                : storage.WriteStateAsync(Name, Grain, state));
            return true;
        }
        catch (InconsistentStateException)
        {
            return false;
        }
    }

    private async Task<int?> ReadStoredAsync(StateFiles files)
    {
        var state = new GrainState<Cart>(new());
        await Storage(files, Plain).ReadStateAsync(Name, Grain, state);
        return ValueOf(state);
    }

    /// <summary>Rewrites the state as <c>doozer encrypt</c> does. With an access token, the node replaces the declared author.</summary>
    private async Task ReencodeAsync(StateFiles files, Encoding encoding, bool isDeclared)
    {
        var file = (await shared.Client.GetAsync(files.Of(Grain, Name)))!;
        var codec = Codecs[encoding.Key ?? 0];
        var value = codec.Encode(file.Path, codec.Decode(file.Path, file.Value), encoding.Compress, encoding.Key is not null);
        var client = isDeclared ? _encoder : shared.Client;
        await client.SetAsync(file.Path, value, file.Revision);
    }

    private StateFiles NewFiles() => new(shared.NewName(), "carts");

    private DoozerGrainStorage Storage(StateFiles files, Encoding encoding) =>
        new(shared.Client, files, new CartSerializer(), Activators, new FakeTimeProvider())
        {
            Codec = Codecs[encoding.Key ?? 0],
            Compress = encoding.Compress,
            Encrypt = encoding.Key is not null,
        };

    private sealed record Encoding(bool Compress, int? Key);

    private sealed record Step(Action Action, int Activation, int Value, Encoding Encoding);

    /// <summary>An activation, and what the model knows about the state that it read or wrote last.</summary>
    private sealed class Activation
    {
        public GrainState<Cart> State { get; } = new(new());

        public int? Basis { get; private set; }

        public Encoding Encoding { get; private set; } = Plain;

        public bool IsCurrent { get; set; } = true;

        public void Learn(int? value, Encoding encoding)
        {
            Basis = value;
            Encoding = encoding;
            IsCurrent = true;
        }
    }

    private Task<TransactionResult> DeleteLateAsync(StateFiles files, IGrainState<Cart> state, Func<Task> beforeEachAttempt)
    {
        var path = files.Of(Grain, Name);
        var etag = new EtagPart(shared.Client, Codecs[0], new(path, Grain, Name), IssuedEtags.Describe(state), encrypts: false);
        return WriteLoop.CommitAsync(shared.Client, [etag, new LateDeletion(path, beforeEachAttempt)], default);
    }

    private sealed class LateDeletion(string path, Func<Task> before) : WritePart
    {
        public override async ValueTask PrepareAsync(WriteDraft draft, CancellationToken cancellationToken)
        {
            await before();
            draft.AddStorageWrite(new(WriteKind.Delete, path));
        }
    }
}
