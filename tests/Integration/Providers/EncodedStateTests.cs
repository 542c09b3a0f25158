using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Orleans.Serialization.Serializers;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>Tests compressed and encrypted grain state.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class EncodedStateTests(SingleNode shared) : IClassFixture<SingleNode>, IDisposable
{
    private const string Name = "cart";
    private static readonly GrainId Grain = GrainId.Parse("cart/1");
    private static readonly ValueCodec Codec = ValueCodec.Create(EncryptionKeys.Parse(EncryptionKeys.Generate()));
    private readonly StateFiles _files = new(shared.NewName(), "carts");
    private readonly LogLines _log = new();

    private string Path => _files.Of(Grain, Name);

    public void Dispose() => _log.Dispose();

    [Theory]
    [InlineData(true, false, 10, "0 xxx")]
    [InlineData(true, false, 4 << 20, "doozer:gzip:")]
    [InlineData(false, true, 10, "doozer:jwe:")]
    [InlineData(true, true, 4 << 20, "doozer:jwe:")]
    public async Task State_Encoded_IsReadWithTheSettingsOffAndCleared(bool compress, bool encrypt, int size, string start)
    {
        var writer = Storage(Codec, compress, encrypt);
        var state = new GrainState<Cart>(new() { Note = new('x', size) });

        await writer.WriteStateAsync(Name, Grain, state);

        Assert.StartsWith(start, (await shared.Client.GetAsync(Path))!.Text, StringComparison.Ordinal);
        Assert.Equal(state.State!.Note, (await ReadAsync(Codec)).Note);
        await writer.ClearStateAsync(Name, Grain, state);
        Assert.Equal("(cleared)", (await shared.Client.GetAsync(Path))!.Text);
    }

    /// <summary>The steps follow an encrypted write of another silo, and precede the last change.</summary>
    [Theory]
    [InlineData(null, "read", "write", true)]
    [InlineData(null, "read write", "write", true)]
    [InlineData(null, "read copy write copy", "write", true)]
    [InlineData(null, "read migrate", "write", true)]
    [InlineData(null, "read", "clear", true)]
    [InlineData(null, "read migrate", "clear", true)]
    [InlineData(null, "read clear", "write", true)]
    [InlineData(null, "read write clear read", "write", true)]
    [InlineData(null, "read clear expire", "write", true)]
    [InlineData(null, "decrypt read encrypt", "write", true)]
    [InlineData(null, "decrypt read encrypt", "clear", true)]
    [InlineData(null, "decrypt read migrate encrypt", "write", true)]
    [InlineData(null, "read decrypt", "write", false)]
    [InlineData(null, "decrypt read migrate", "write", false)]
    [InlineData(null, "read clear activate read", "write", false)]
    [InlineData(false, "read", "write", false)]
    [InlineData(false, "read migrate", "clear", false)]
    public async Task EncryptedState_IsChanged_StaysEncryptedUnlessThatIsTurnedOff(
        bool? encrypt, string steps, string change, bool isEncrypted)
    {
        var grain = GrainId.Create("cart", new string('x', 300));
        var path = _files.Of(grain, Name);
        var storage = Storage(Codec, compress: null, encrypt);
        var state = new GrainState<Cart>(new());
        await Storage(Codec, encrypt: true).WriteStateAsync(Name, grain, new GrainState<Cart>(new()));

        foreach (var step in steps.Split(' ').Append(change))
        {
            await RunAsync(step);
        }

        var names = await shared.Client.GetAsync(OrleansFiles.FindNameRecord(path)!);
        Assert.Equal(isEncrypted, ValueCodec.IsEncrypted(names!.Value.Span));
        if (change == "write")
        {
            Codec.Decode(path, (await shared.Client.GetAsync(path))!.Value, out var encoding);
            Assert.Equal((isEncrypted, !isEncrypted), (encoding.KeyId is not null, encoding.IsCompressed));
        }

        async Task RunAsync(string step)
        {
            switch (step)
            {
                case "read":
                    await storage.ReadStateAsync(Name, grain, state);
                    break;
                case "write":
                    state.State = new() { Note = new('x', 1_000) };
                    await storage.WriteStateAsync(Name, grain, state);
                    break;
                case "clear":
                    await storage.ClearStateAsync(Name, grain, state);
                    break;
                case "expire":
                    await shared.ExpireFilesAsync(_files.Root);
                    break;
                case "activate":
                    state = new(new());
                    break;
                case "copy":
                    // An event log keeps only the ETag's instance, and a migration only its text.
                    state = new(new(), state.ETag);
                    break;
                case "migrate":
                    state = new(new(), new(state.ETag.AsSpan()));
                    break;
                default:
                    var file = (await shared.Client.GetAsync(path))!;
                    var value = Codec.Encode(path, Codec.Decode(path, file.Value), compress: false, step == "encrypt");
                    await shared.Client.SetAsync(path, value, file.Revision);
                    break;
            }
        }
    }

    [Fact]
    public async Task EncryptedState_MigratesToASiloWithoutSettingOrKey_IsNotWritten()
    {
        var state = new GrainState<Cart>(new());
        await Storage(Codec, encrypt: true).WriteStateAsync(Name, Grain, state);
        var migrated = new GrainState<Cart>(new(), new(state.ETag.AsSpan()));

        var error = await Assert.ThrowsAsync<OrleansException>(
            () => Storage(new(() => null), encrypt: null).WriteStateAsync(Name, Grain, migrated));

        Assert.Contains(EncryptionKeys.FileVariable, error.Message, StringComparison.Ordinal);
        Assert.True(ValueCodec.IsEncrypted((await shared.Client.GetAsync(Path))!.Value.Span));
    }

    [Theory]
    [InlineData(null, true, true)]
    [InlineData(null, null, true)]
    [InlineData(false, false, true)]
    [InlineData(true, null, false)]
    public async Task State_FitsOnlyCompressed_IsWrittenOrTheErrorNamesTheSetting(bool? compress, bool? encrypt, bool fails)
    {
        var state = new GrainState<Cart>(new() { Note = new('x', 2 << 20) });
        await Storage(Codec, compress: true, encrypt: true).WriteStateAsync(Name, Grain, state);

        var error = await Record.ExceptionAsync(() => Storage(Codec, compress, encrypt).WriteStateAsync(Name, Grain, state));

        Assert.Equal(fails ? true : null, error?.Message.Contains("CompressState", StringComparison.Ordinal));
    }

    [Fact]
    public async Task State_KeyIsMissing_FailsWithThePathAndTheKeyId()
    {
        await Storage(Codec, encrypt: true).WriteStateAsync(Name, Grain, new GrainState<Cart>(new()));

        var error = await Assert.ThrowsAsync<OrleansException>(() => ReadAsync(new(() => null)));

        Assert.Matches($"{Path} .*{Codec.RequireFirstKey().Id}", error.Message);
    }

    [Fact]
    public async Task State_SerializerQuotesTheDecryptedValue_ReportsOnlyTheType()
    {
        await shared.Client.SetAsync(Path, Codec.Encrypt(Path, "hunter2 x"u8.ToArray()), Revision.Clobber);

        var error = await Assert.ThrowsAsync<OrleansException>(() => ReadAsync(Codec));

        Assert.Matches($"{Path} .*FormatException", error.Message);
        Assert.DoesNotContain("hunter2", error.ToString(), StringComparison.Ordinal);
        Assert.Equal([error.Message], _log.Of(typeof(DoozerGrainStorage).FullName!));
    }

    [Fact]
    public async Task State_SerializerFailsInAnEncryptingStorage_ReportsOnlyTheType()
    {
        var storage = Storage(Codec, encrypt: true);
        await shared.Client.CreateAsync(Path, "hunter2 x");
        var secret = new GrainState<Exception>(new FormatException("hunter2"));

        var read = await Assert.ThrowsAsync<OrleansException>(() => storage.ReadStateAsync(Name, Grain, new GrainState<Cart>()));
        var write = await Assert.ThrowsAsync<OrleansException>(() => storage.WriteStateAsync(Name, Grain, secret));

        Assert.DoesNotContain("hunter2", $"{read} {write}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task State_EncryptedWithoutAKey_IsNotWritten()
    {
        var storage = Storage(new(() => null), encrypt: true);
        var state = new GrainState<Cart>(new());

        var error = await Assert.ThrowsAsync<OrleansException>(() => storage.WriteStateAsync(Name, Grain, state));

        Assert.Contains(EncryptionKeys.FileVariable, error.Message, StringComparison.Ordinal);
        Assert.Null(await shared.Client.GetAsync(Path));
    }

    // The serializer adds two bytes.
    [Theory]
    [InlineData(false, false, (768 << 10) - 3, null)]
    [InlineData(false, false, (768 << 10) - 2, "as stored")]
    [InlineData(false, true, 600 << 10, "as stored")]
    [InlineData(true, false, 4 << 20, null)]
    [InlineData(true, false, 13 << 20, "before compression")]
    public async Task State_WrittenTwiceNearALimit_IsNamedInOneWarning(bool compress, bool encrypt, int size, string? form)
    {
        var storage = Storage(Codec, compress, encrypt);
        var state = new GrainState<Cart>(new() { Note = new('x', size) });

        await storage.WriteStateAsync(Name, Grain, state);
        await storage.WriteStateAsync(Name, Grain, state);

        Assert.Equal(form is null ? 0 : 1, _log.All.Count());
        Assert.All(_log.All, line => Assert.Matches($"'{Name}' of grain {Grain} .* bytes {form}", line));
    }

    private async Task<Cart> ReadAsync(ValueCodec codec)
    {
        var state = new GrainState<Cart>(new());
        await Storage(codec).ReadStateAsync(Name, Grain, state);
        return state.State!;
    }

    private DoozerGrainStorage Storage(ValueCodec codec, bool? compress = false, bool? encrypt = false) => new(
        shared.Client, _files, new CartSerializer(), shared.Cluster.GetService<IActivatorProvider>(0), new FakeTimeProvider())
    {
        Messages = shared.Cluster.GetService<Orleans.Serialization.Serializer>(0),
        Rejections = new("carts", _log.CreateLogger<DoozerGrainStorage>(), TimeProvider.System),
        Codec = codec,
        Compress = compress,
        Encrypt = encrypt,
    };
}
