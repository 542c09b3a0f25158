using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;
using Microsoft.Extensions.Time.Testing;

namespace Orleans.Doozer.Fuzzing;

/// <summary>
/// Sends requests written in wire form: method and target, headers, an empty line, the body. Keeps cookies and the CSRF token as
/// the page does.
/// </summary>
/// <param name="server">The server under test.</param>
/// <param name="address">The client's address.</param>
/// <param name="secret">Replaces <c>$secret</c> in a frame, so that no caller knows another caller's secret.</param>
/// <param name="time">The clock, which advances while a page is open.</param>
internal sealed class Browser(WebServer server, IPAddress address, string secret, FakeTimeProvider time)
{
    private const string Csrf = "\"csrf\":\"";
    private string _cookies = "";
    private string _csrf = "";

    /// <param name="frame">The request.</param>
    /// <param name="messages">The messages to send if the request opens a WebSocket.</param>
    /// <param name="damage">Corrupts the bytes in transit.</param>
    /// <returns>The status with the body or the WebSocket output; null if Kestrel would have rejected the request.</returns>
    public async Task<(int Status, byte[] Body)?> AskAsync(string frame, IEnumerable<string> messages, Func<byte[], byte[]> damage)
    {
        var parts = frame.Replace("$secret", secret, StringComparison.Ordinal).Replace("$csrf", _csrf, StringComparison.Ordinal).Split("\n\n", 2);
        var head = parts[0].Split('\n');
        if (head[0].Split(' ') is not [{ Length: > 0 } method, ['/', ..] target] || parts[0].Any(letter => letter is > '~' or (< ' ' and not '\n')))
        {
            return null;
        }

        var context = new DefaultHttpContext();
        var request = context.Request;
        var query = target.IndexOf('?', StringComparison.Ordinal) is >= 0 and var mark ? mark : target.Length;
        (request.Method, request.Path, request.QueryString) = (method, PathString.FromUriComponent(target[..query]), new(target[query..]));
        (request.Scheme, request.Host, request.Headers.Cookie) = ("http", new("127.0.0.1:8000"), _cookies);
        foreach (var header in head[1..].Select(line => line.Split(':', 2)).Where(header => header.Length == 2 && header[0].Length > 0))
        {
            request.Headers[header[0]] = header[1].Trim();
        }

        var body = damage(Encoding.UTF8.GetBytes(parts.Length > 1 ? parts[1] : ""));
        var answer = new MemoryStream();
        (request.Body, request.ContentLength, context.Response.Body) = (new MemoryStream(body), body.Length, answer);
        context.Connection.RemoteIpAddress = address;
        if (request.Headers.Upgrade == "websocket")
        {
            context.Features.Set<IHttpWebSocketFeature>(new PageSocket(new(messages.Select(Encoding.UTF8.GetBytes).Select(damage)), answer, time));
        }

        await server.ServeAsync(context);
        Learn(context.Response.Headers.SetCookie, answer);
        return (context.Response.StatusCode, answer.ToArray());
    }

    private void Learn(StringValues cookies, MemoryStream answer)
    {
        foreach (var cookie in cookies.OfType<string>())
        {
            _cookies += cookie[..cookie.IndexOf(';', StringComparison.Ordinal)] + "; ";
        }

        if (answer.Length < 4096 && Encoding.UTF8.GetString(answer.ToArray()).Split(Csrf) is [_, var rest])
        {
            _csrf = rest[..rest.IndexOf('"', StringComparison.Ordinal)];
        }
    }
}
