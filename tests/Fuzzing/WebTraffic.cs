namespace Orleans.Doozer.Fuzzing;

/// <summary>Seed traffic for the web UI, from the page and from API clients.</summary>
internal static class WebTraffic
{
    public static string[][] Sessions { get; } =
    [
        // A user signs in, browses, writes and signs out.
        [
            "GET /api/session", "POST /api/session\nX-Doozer-Csrf: $csrf\nContent-Type: application/json\n\n{\"secret\":\"$secret\"}",
            "PUT /api/file?path=/own/a\nX-Doozer-Csrf: $csrf\nContent-Type: application/json\n\n{\"revision\":0, \"encoding\":\"text\", \"value\":\"new\"}",
            "DELETE /api/session\nX-Doozer-Csrf: $csrf\nOrigin: http://127.0.0.1:8000",
        ],
        ["GET /", "GET /js/main.js", "GET /tree/own/a", "HEAD /api", "GET /css/%2e%2e/index.html"],

        // API clients.
        ["GET /api/tree?path=/own&after=a&limit=200\nAuthorization: Bearer $secret", "GET /api/tree?path=/&offset=1&revision=9\nAuthorization: Bearer $secret"],
        ["GET /api/find?glob=/sec/**&after=/sec/a&limit=1\nAuthorization: Bearer $secret", "GET /api/file?path=/sec/a&revision=12\nAuthorization: Bearer $secret"],
        ["GET /api/raw?path=/sec/a\nRange: bytes=1-2\nAuthorization: Bearer $secret", "HEAD /api/raw?path=/own/b/c\nAuthorization: Bearer $secret"],
        ["GET /api/history?path=/sec/a&limit=50&before=1200\nAuthorization: Bearer $secret", "GET /api/events?glob=/**&from=1&limit=9\nAuthorization: Bearer $secret"],
        ["PUT /api/file?path=/own/n\nAuthorization: Bearer $secret\nContent-Type: application/json\n\n{\"revision\":0, \"encoding\":\"base64\", \"value\":\"AAEC\"}"],
        ["DELETE /api/file?path=/own/a&revision=10\nAuthorization: Bearer $secret", "GET /api/cluster\nAuthorization: Bearer $secret"],
        ["GET /api/locks\nAuthorization: Bearer $secret", "GET /api/series\nAuthorization: Bearer $secret", "GET /livez?verbose", "GET /readyz?verbose"],

        // An open page.
        [
            "GET /api/live\nUpgrade: websocket\nOrigin: http://127.0.0.1:8000\nAuthorization: Bearer $secret",
            """{"type":"tree", "directories":["/","/own"], "from":1}""", """{"type":"watch", "id":"a", "glob":"/**", "from":1, "mode":"all"}""",
            """{"type":"watch", "id":"b", "glob":"/sec/*", "from":1, "mode":"latest"}""", """{"type":"unwatch", "id":"a"}""",
            """{"type":"feeds", "on":["cluster","locks","paxos","series"]}""",
        ],
    ];
}
