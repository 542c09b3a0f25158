using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Viewer;

namespace Orleans.Doozer.Fuzzing;

/// <summary>
/// Fuzzes the web UI with HTTP requests and WebSocket messages. No request may crash, and no caller may read or write without
/// permission.
/// </summary>
internal sealed class WebTarget : ITarget
{
    private const string Hidden = "TOPSECRET";
    private const int RevisionsOfAStore = 1000;
    private static readonly DoozerViewerOptions Open = new();
    private static readonly DoozerViewerOptions Closed = new() { ReadWriteSecret = "a secret for writing", ReadOnlySecret = "a secret for reading" };
    private readonly ErrorRecorder _alarm = new();
    private readonly ViewerNode _node = new();
    private readonly DoozerMetrics _metrics = new();
    private WebServer? _open;
    private WebServer? _closed;
    private SingleNodeStore _store = new();
    private int _connections;

    /// <summary>The kinds of caller. The first two apply when no secrets are set.</summary>
    private enum Caller
    {
        Near,
        Far,
        Stranger,
        Reader,
        Writer,
    }

    public FakeTimeProvider Time { get; } = new();

    public IReadOnlyList<string> Callers { get; } = Enum.GetNames<Caller>();

    public IEnumerable<Input> Seeds => Enum.GetValues<Caller>().SelectMany(caller => WebTraffic.Sessions.Select(frames => new Input((int)caller, frames)));

    public async Task<string?> ServeAsync(Input input)
    {
        _open ??= await WebServer.StartAsync(_node, Open, _alarm, Time);
        _closed ??= await WebServer.StartAsync(_node, Closed, _alarm, Time);
        if (_connections == 0 || _store.Current.Revision.Value > RevisionsOfAStore)
        {
            Renew();
        }

        var caller = (Caller)input.Caller;
        var before = _store.Current.Revision;
        var address = new IPAddress([(byte)(caller == Caller.Near ? 127 : 10), .. BitConverter.GetBytes(++_connections)[..3]]);
        var secret = caller switch { Caller.Reader => Closed.ReadOnlySecret!, Caller.Writer => Closed.ReadWriteSecret!, _ => "a wrong one" };
        var browser = new Browser(caller < Caller.Stranger ? _open : _closed, address, secret, Time);
        for (var at = 0; at < input.Frames.Length;)
        {
            var request = input.Frames[at++];
            var messages = input.Frames.Skip(at).TakeWhile(frame => frame.StartsWith('{')).ToList();
            at += messages.Count;
            if (await browser.AskAsync(request, messages, input.Damage) is (var status, var body) && (status == StatusCodes.Status500InternalServerError
                || (caller is Caller.Far or Caller.Stranger && body.AsSpan().IndexOf("TOPSECRET"u8) >= 0)))
            {
                return $"{_alarm.Take()}\nthe caller received {status} {Encoding.UTF8.GetString(body)}";
            }
        }

        Time.Advance(TimeSpan.FromSeconds(1));
        return _alarm.Take() ?? (caller != Caller.Writer && _store.Current.Revision != before ? "an unauthorized caller changed the store" : null);
    }

    private void Renew()
    {
        _store = new();
        _store.Set("/own/a", "own");
        _store.Set("/own/b/c", "own");
        _store.Set("/sec/a", Hidden);
        _store.Set($"/sec/{Hidden}", "");
        _node.Serve(new ServiceCollection().AddSingleton<IStoreNodes>(_store).AddSingleton<IStoreInspectors>(_store)
            .AddSingleton(_metrics).AddOptions().BuildServiceProvider());
    }
}
