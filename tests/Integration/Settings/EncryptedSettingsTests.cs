using System.Collections.Concurrent;
using System.Reflection;
using System.Text;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;
using Microsoft.Extensions.Time.Testing;

namespace Orleans.Doozer.Integration.Tests;

[Trait(Tier.Name, Tier.Ci)]
public sealed class EncryptedSettingsTests(OverTcp shared) : IClassFixture<OverTcp>, IDisposable
{
    private const string Password = "hunter2-of-the-shop";
    private static readonly string Known = EncryptionKeys.Generate();
    private static readonly string Unknown = EncryptionKeys.Generate();

    private readonly string _directory = SharedCluster.NewDirectory();
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private readonly FakeTimeProvider _time = new();
    private readonly ConcurrentQueue<string> _reports = [];

    private string KeyFile => Path.Combine(_folder.FullName, "keys");

    private string Copy => Path.Combine(_folder.FullName, "last.json");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task Startup_WithoutTheKey_FailsWithThePathAndTheKeyId()
    {
        await WriteAsync(Password, Unknown);

        var error = Assert.ThrowsAny<InvalidOperationException>(() => Build(Known));

        Assert.Matches($"{_directory}/Db .*{EncryptionKeys.Parse(Unknown).Load()[0].Id}", error.Message);
    }

    [Fact]
    public async Task Change_WithAnUnknownKey_KeepsTheSettingsUntilTheKeyIsAdded()
    {
        await WriteAsync("old\r\n", Known);
        using var settings = Build(Known);
        var provider = DoozerConfigurationProvider.FindAll(settings).Single();

        await WriteAsync(Password, Unknown);
        await Wait.UntilAsync(async () => await provider.FindProblemAsync(default) is not null, "the missing key is reported");
        Assert.Equal("old", settings["Db"]);
        await File.AppendAllTextAsync(KeyFile, $"\n{Unknown}");

        await Wait.UntilAsync(
            async () =>
            {
                _time.Advance(TimeSpan.FromSeconds(10));
                return await provider.FindProblemAsync(default) is null;
            },
            "the key is found");
        Assert.Equal(Password, settings["Db"]);
    }

    [Fact]
    public async Task LastCopy_OfAnEncryptedSetting_StartsAnApplicationOnlyWithTheKey()
    {
        await WriteAsync(Password, Known);
        using (Build(Known, Copy))
        {
            await shared.Cluster.UntilAsync(() => File.Exists(Copy), "the copy was not saved");
        }

        var silent = DispatchProxy.Create<IDoozer, SilentStore>();
        using var settings = Build(Known, Copy, silent);

        Assert.Equal(Password, settings["Db"]);
        Assert.DoesNotContain(Password, await File.ReadAllTextAsync(Copy), StringComparison.Ordinal);
        Assert.Throws<InvalidOperationException>(() => Build(Unknown, Copy, silent));
    }

    [Fact]
    public async Task LastCopy_AnotherSettingChanges_KeepsTheCiphertext()
    {
        await WriteAsync(Password, Known);
        using var settings = Build(Known, Copy);

        await shared.Client.CreateAsync($"{_directory}/Color", "purple");

        await shared.Cluster.UntilAsync(
            () => File.Exists(Copy) && File.ReadAllText(Copy).Contains("purple", StringComparison.Ordinal),
            "the copy was not saved");
        Assert.DoesNotContain(Password, await File.ReadAllTextAsync(Copy), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Binder_RejectsAnEncryptedSetting_IsReportedWithoutTheValue()
    {
        await WriteAsync("5", Known);
        using var settings = Build(Known);
        using var listener = ChangeToken.OnChange(settings.GetReloadToken, () => settings.GetValue<int>("Db"));
        using var log = new LogLines();
        var options = new LastValidOptions(log.CreateLogger<LastValidOptions>(), settings);
        options.Create<object>("", _ => settings.GetValue<int>("Db"));

        await WriteAsync(Password, Known);
        await shared.Cluster.UntilAsync(
            () => _reports.Any(line => line.Contains("at 'Db'", StringComparison.Ordinal)), "the listener was not reported");
        options.Create<object>("", _ => settings.GetValue<int>("Db"));

        var logged = Assert.Single(log.Of(typeof(LastValidOptions).FullName!));
        Assert.Contains("at 'Db'", logged, StringComparison.Ordinal);
        Assert.DoesNotContain(Password, string.Concat(_reports.Append(logged)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public async Task KeyFile_BecomesInvalid_IsReportedUntilTheSettingsAreDisposed(bool isDisposed, int reports)
    {
        await WriteAsync(Password, Known);
        using var settings = Build(Known);
        if (isDisposed)
        {
            settings.Dispose();
        }

        await File.WriteAllTextAsync(KeyFile, "not a key");
        _time.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal(reports, _reports.Count(report => report.Contains("encryption keys", StringComparison.Ordinal)));
    }

    /// <summary>A listener of one source may read the settings of all.</summary>
    [Fact]
    public async Task Listener_OfAnotherSourceQuotesAnEncryptedSetting_IsReportedWithoutTheValue()
    {
        await WriteAsync(Password, Known);
        var plain = SharedCluster.NewDirectory();
        using var settings = (ConfigurationRoot)new ConfigurationBuilder()
            .AddDoozer(shared.Client, _directory, source => source.EncryptionKeys = EncryptionKeys.Parse(Known))
            .AddDoozer(shared.Client, plain, source => source.Report = _reports.Enqueue)
            .Build();
        _reports.Clear();
        using var listener = ChangeToken.OnChange(settings.GetReloadToken, () => throw new FormatException(settings["Db"]));

        await shared.Client.CreateAsync($"{plain}/Color", "purple");

        await shared.Store.WaitForSettingAsync(settings, "Color", "purple");
        Assert.DoesNotContain(Password, Assert.Single(_reports), StringComparison.Ordinal);
    }

    private async Task WriteAsync(string text, string key)
    {
        var path = $"{_directory}/Db";
        var value = ValueCodec.Create(EncryptionKeys.Parse(key)).Encrypt(path, Encoding.UTF8.GetBytes(text));
        await shared.Client.SetAsync(path, value, Revision.Clobber);
    }

    private ConfigurationRoot Build(string key, string? copy = null, IDoozer? silent = null)
    {
        File.WriteAllText(KeyFile, key);
        var source = new DoozerConfigurationSource("db1", _directory, () => silent ?? shared.Client)
        {
            EncryptionKeys = EncryptionKeys.FromFile(KeyFile, _time),
            LastCopy = copy,
            Report = _reports.Enqueue,
            Time = _time,
            Timeout = silent is null ? TestTimes.Hang : TimeSpan.Zero,
        };
        return (ConfigurationRoot)new ConfigurationBuilder().Add(source).Build();
    }
}

/// <summary>A store that never answers the first request of a configuration source.</summary>
public class SilentStore : DispatchProxy
{
    protected override object Invoke(MethodInfo? targetMethod, object?[]? args) => new TaskCompletionSource<Revision>().Task;
}
