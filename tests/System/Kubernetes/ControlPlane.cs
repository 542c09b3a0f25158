using System.Net;
using System.Text;
using System.Text.Json.Nodes;

namespace Orleans.Doozer.SystemTests.Kubernetes;

/// <summary>A real etcd, API server, controller manager, scheduler and CoreDNS, which run as child processes.</summary>
internal sealed class ControlPlane : IDisposable
{
    private const string Controllers =
        "statefulset,deployment,replicaset,job,cronjob,endpointslice,serviceaccount,garbagecollector,pvc-protection,disruption,"
        + "nodelifecycle,taint-eviction-controller,podgc,persistentvolume-binder,pv-protection";
    private readonly string _token = Guid.NewGuid().ToString("N");
    private readonly int[] _ports = TestPorts.Take(3);
    private readonly List<ChildProcess> _processes = [];
    private readonly HttpClient _http;

    public ControlPlane(string root)
    {
        Root = root;
#pragma warning disable CA5359 // The API server that this class starts creates a self-signed certificate.
        _http = new(new SocketsHttpHandler { SslOptions = { RemoteCertificateValidationCallback = (_, _, _, _) => true } });
#pragma warning restore CA5359
        _http.BaseAddress = new($"https://127.0.0.1:{_ports[2]}");
        _http.DefaultRequestHeaders.Authorization = new("Bearer", _token);
    }

    /// <summary>Gets the folder of the programs, or null if they are not installed.</summary>
    public static string? Tools { get; } = Environment.GetEnvironmentVariable("DOOZER_TEST_KUBERNETES");

    public string Root { get; }

    public string Kubeconfig => Path.Combine(Root, "kubeconfig");

    /// <summary>Starts the programs.</summary>
    /// <param name="nameServer">The address on which CoreDNS listens.</param>
    /// <param name="nameSeconds">The time for which CoreDNS may still return the address of a deleted pod.</param>
    public async Task StartAsync(string nameServer, int nameSeconds)
    {
        await WriteFilesAsync(nameServer, nameSeconds);
        var (client, peer) = ($"http://127.0.0.1:{_ports[0]}", $"http://127.0.0.1:{_ports[1]}");
        Start(
            "etcd", "--data-dir=etcd", $"--listen-client-urls={client}", $"--advertise-client-urls={client}",
            $"--listen-peer-urls={peer}", "--unsafe-no-fsync");
        Start(
            "kube-apiserver", $"--etcd-servers={client}", "--cert-dir=certificates", "--bind-address=127.0.0.1",
            $"--secure-port={_ports[2]}", $"--advertise-address={nameServer}", "--endpoint-reconciler-type=none",
            "--token-auth-file=tokens", "--authorization-mode=RBAC", "--admission-control-config-file=admission",
            "--service-account-key-file=key", "--service-account-signing-key-file=key", "--service-account-issuer=drill",
            "--service-cluster-ip-range=10.96.0.0/24");
        await Wait.UntilAsync(IsReadyAsync, $"the API server is ready; logs in {Root}", TimeSpan.FromMinutes(4));

        // The machines send no heartbeats, and report their own death instead.
        string[] common = ["--kubeconfig=kubeconfig", "--leader-elect=false", "--secure-port=0"];
        Start("kube-controller-manager", [.. common, $"--controllers={Controllers}", "--node-monitor-grace-period=24h"]);
        Start("kube-scheduler", common);
        Start("coredns", "-conf", "Corefile");
    }

    /// <summary>Reads an object or a list, or returns null if it does not exist.</summary>
    public Task<JsonNode?> GetAsync(string path) => SendAsync(HttpMethod.Get, path, null);

    public async Task<List<JsonNode>> ListAsync(string path) =>
        [.. (await GetAsync(path))!["items"]!.AsArray().OfType<JsonNode>()];

    /// <summary>Sends a request. A missing object or a conflict returns null, because controllers act concurrently.</summary>
    public async Task<JsonNode?> SendAsync(HttpMethod method, string path, string? json)
    {
        var type = method == HttpMethod.Patch ? "application/merge-patch+json" : "application/json";
        using var request =
            new HttpRequestMessage(method, path) { Content = json is null ? null : new StringContent(json, Encoding.UTF8, type) };
        using var response = await _http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        if (response.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Conflict)
        {
            return null;
        }

        Assert.True(response.IsSuccessStatusCode, $"{method} {path}: {text}");
        return JsonNode.Parse(text);
    }

    public void Dispose()
    {
        _processes.ForEach(process => process.Dispose());
        _processes.Clear();
        _http.Dispose();
    }

    private async Task WriteFilesAsync(string nameServer, int nameSeconds)
    {
        using var key = System.Security.Cryptography.RSA.Create(2048);
        await File.WriteAllTextAsync(Path.Combine(Root, "key"), key.ExportRSAPrivateKeyPem());
        await File.WriteAllTextAsync(Path.Combine(Root, "tokens"), $"{_token},drill,drill,system:masters\n");
        await File.WriteAllTextAsync(Kubeconfig, $$"""
            apiVersion: v1
            kind: Config
            current-context: drill
            contexts: [{ name: drill, context: { cluster: drill, user: drill } }]
            clusters: [{ name: drill, cluster: { server: "{{_http.BaseAddress}}", insecure-skip-tls-verify: true } }]
            users: [{ name: drill, user: { token: "{{_token}}" } }]
            """);

        await File.WriteAllTextAsync(Path.Combine(Root, "admission"), """
            apiVersion: apiserver.config.k8s.io/v1
            kind: AdmissionConfiguration
            plugins:
              - name: PodSecurity
                configuration:
                  apiVersion: pod-security.admission.config.k8s.io/v1
                  kind: PodSecurityConfiguration
                  defaults: { enforce: restricted }
            """);
        await File.WriteAllTextAsync(Path.Combine(Root, "Corefile"), $$"""
            .:53 {
                bind {{nameServer}}
                kubernetes cluster.local {
                    kubeconfig kubeconfig
                    ttl {{nameSeconds}}
                }
                cache {{nameSeconds}}
            }

            """);
    }

    private async Task<bool> IsReadyAsync()
    {
        try
        {
            using var response = await _http.GetAsync(new Uri("/readyz", UriKind.Relative));
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            // The server does not listen yet.
            return false;
        }
    }

    private void Start(string program, params string[] arguments) =>
        _processes.Add(ChildProcess.StartWithLog(program, [Path.Combine(Tools!, program), .. arguments], Root));
}
