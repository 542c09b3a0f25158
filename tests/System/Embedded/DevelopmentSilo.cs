namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>Runs a web application with a single embedded silo, whose ports and data stay the same across its starts.</summary>
internal sealed class DevelopmentSilo(string program, params string[] settings)
{
    private readonly int[] _ports = TestPorts.Take(2, 5_000, 10_000, 15_000, 20_000);

    private string Url => $"http://127.0.0.1:{_ports[1]}";

    /// <summary>Starts the application, and waits until it serves. The caller disposes the process.</summary>
    public async Task<ChildProcess> StartAsync()
    {
        var directory = Path.GetDirectoryName(program)!;
        var log = Path.Combine(directory, "silo.log");

        // The log of an earlier start would end the wait too soon.
        await File.WriteAllTextAsync(log, "");

        // `dotnet run` chooses this environment too, in which the host validates the registrations.
        string[] arguments =
            ["--environment=Development", $"--Orleans:Doozer:Address=127.0.0.1:{_ports[0]}", $"--urls={Url}", .. settings];
        var process = ChildProcess.StartWithLog("silo", Programs.StartInfo(program, arguments, directory));
        try
        {
            await process.UntilAsync(
                () => File.ReadAllText(log).Contains("Application started", StringComparison.Ordinal), "the application has started");
            return process;
        }
        catch
        {
            process.Dispose();
            throw;
        }
    }

    /// <summary>Sends a POST request that must succeed, and returns the response's body.</summary>
    public async Task<string> PostAsync(string path)
    {
        using var http = new HttpClient();
        using var response = await http.PostAsync(new Uri(Url + path), null);
        var body = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"POST {path} failed with {response.StatusCode}: {body}");
        return body;
    }
}
