using System.Text.Json;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Primitives;
using static Orleans.Doozer.Benchmarks.Features.Interfaces;
using static Orleans.Doozer.Benchmarks.Features.Trial;

namespace Orleans.Doozer.Benchmarks.Features.Rows;

/// <summary>The rows of live configuration and of secrets.</summary>
internal static class SettingRows
{
    private const int Settings = 1000;

    public static Row[] All { get; } =
    [
        Row.Of("settings: load", Client, Settings, FillAsync, t => Task.FromResult(Load(t))),
        Row.Of("settings: load secrets", Client, Settings, FillEncryptedAsync, t => Task.FromResult(Load(t))),
        Row.Of("settings: bind", Client, Settings, FillAndLoadAsync, (t, settings) =>
        {
            Require(settings.Get<Dictionary<string, Dictionary<string, string>>>()?.Sum(section => section.Value.Count), t.Size);
            return Task.CompletedTask;
        }),
        Row.Of("settings: changed values", Client, Settings, FillAndLoadAsync, (t, settings) =>
            t.SampleAsync(i => ChangeAsync(t, settings, KeyOf(t, i)))),
        Row.Of("settings: new keys", Client, Settings, FillAndLoadAsync, (t, settings) =>
            t.SampleAsync(i => ChangeAsync(t, settings, $"New:{t.Keys[i]}"))),
        Row.Of("settings: receive an import", Client, Settings, FillAndLoadAsync, async (t, settings) =>
        {
            await t.FillAsync(i => PathOf(t, $"Imported:{KeyOf(t, i)}"));
            await ChangeAsync(t, settings, "Last");
        }),
        Row.Of("settings: Data Protection keys", Client, 10, CreateKeysAsync, (t, keys) =>
        {
            Require(keys.GetAllKeys().Count >= t.Size, true);
            return Task.CompletedTask;
        }),

        Row.Of("settings: import", Cli, 3 * Settings, WriteJsonAsync, (t, file) =>
            t.Cli.RunAsync("import", file, "--prefix", DirectoryOf(t))),
        Row.Of("settings: import --prune", Cli, 3 * Settings, FillAndWriteJsonAsync, (t, file) =>
            t.Cli.RunAsync("import", file, "--prefix", DirectoryOf(t), "--overwrite", "--prune")),
        Row.Of("settings: export", Cli, 3 * Settings, FillAsync, t => t.Cli.PrintAsync(t.Size, "export", DirectoryOf(t))),
        Row.Of("settings: put", Cli, Settings, FillAsync, t =>
            t.SampleAsync(i => t.Cli.RunAsync("put", PathOf(t, $"New{t.Keys[i]}"), t.Values[i]))),
        Row.Of("settings: encrypt", Cli, 3 * Settings, FillAsync, EncryptAsync),
        Row.Of("settings: put", Http, Settings, FillAsync, t => t.SampleAsync(i => t.Api.SendAsync(
            HttpMethod.Put, $"raw?path={PathOf(t, $"New{t.Keys[i]}")}&revision=0", new StringContent(t.Values[i])))),
    ];

    private static string DirectoryOf(Trial trial) => $"/config/{trial.Name}";

    // Each section has ten settings.
    private static string KeyOf(Trial trial, int setting) => $"Tenant{setting / 10}:{trial.Keys[setting]}";

    private static string PathOf(Trial trial, string key) => $"{DirectoryOf(trial)}/{key.Replace(':', '/')}";

    private static Task FillAsync(Trial trial) => trial.FillAsync(i => PathOf(trial, KeyOf(trial, i)));

    private static Task EncryptAsync(Trial trial) => trial.Cli.RunAsync("encrypt", $"{DirectoryOf(trial)}/**");

    private static async Task FillEncryptedAsync(Trial trial)
    {
        await FillAsync(trial);
        await EncryptAsync(trial);
    }

    private static IConfigurationRoot Load(Trial trial)
    {
        var settings = new ConfigurationBuilder().AddDoozer(trial.Doozer, DirectoryOf(trial)).Build();
        trial.Keep((IDisposable)settings);
        Require(settings[KeyOf(trial, 0)], trial.Values[0]);
        return settings;
    }

    private static async Task<IConfigurationRoot> FillAndLoadAsync(Trial trial)
    {
        await FillAsync(trial);
        var settings = Load(trial);
        trial.Keep(ChangeToken.OnChange(settings.GetReloadToken, () => trial.SignalAsync()));
        return settings;
    }

    private static async Task ChangeAsync(Trial trial, IConfiguration settings, string key)
    {
        await trial.Doozer.SetAsync(PathOf(trial, key), "changed", Revision.Clobber);
        while (settings[key] != "changed")
        {
            await trial.ExpectAsync(1);
        }
    }

    private static async Task<string> WriteJsonAsync(Trial trial)
    {
        var file = trial.Cli.NewPath(".json");
        var sections = Enumerable.Range(0, trial.Size).Chunk(10).ToDictionary(
            section => $"Tenant{section[0] / 10}", section => section.ToDictionary(i => trial.Keys[i], i => trial.Values[i]));
        await File.WriteAllBytesAsync(file, JsonSerializer.SerializeToUtf8Bytes(sections));
        return file;
    }

    // Half of the stored settings have another value in the file, and the other half are not in it.
    private static async Task<string> FillAndWriteJsonAsync(Trial trial)
    {
        await trial.FillAsync(i => PathOf(trial, KeyOf(trial, i) + (i % 2 == 0 ? "" : "-old")), _ => "old");
        return await WriteJsonAsync(trial);
    }

    private static async Task<IKeyManager> CreateKeysAsync(Trial trial)
    {
        var services = await trial.StartHostAsync(services => services.AddDataProtection().PersistKeysToDoozer(trial.Name));
        var keys = services.GetRequiredService<IKeyManager>();
        for (var i = 0; i < trial.Size; i++)
        {
            keys.CreateNewKey(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(90));
        }

        return keys;
    }
}
