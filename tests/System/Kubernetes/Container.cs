using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Orleans.Doozer.SystemTests.Kubernetes;

/// <summary>The command and the environment of a container, with folders in place of its volumes.</summary>
internal sealed partial record Container(string[] Command, Dictionary<string, string> Environment, string WorkingDirectory)
{
    /// <summary>Resolves the pod's references, or returns null while its image or one of its volumes is missing.</summary>
    public static async Task<Container?> ReadAsync(ControlPlane api, JsonNode pod, JsonNode container)
    {
        var objects = $"/api/v1/namespaces/{pod["metadata"]!["namespace"]}";
        var environment = await ReadEnvironmentAsync(api, objects, pod, container);
        var image = Image.Find($"{container["image"]}", api.Root);
        if (image is null)
        {
            return null;
        }

        environment["PATH"] = image.SearchPath;

        // The folders that stand in for volumes may be volatile. A released server does not check that, and lacks the setting.
        if (environment.ContainsKey("Orleans__Doozer__DataDirectory"))
        {
            environment["Orleans__Doozer__Temporary"] = "true";
        }
        else if (!$"{container["image"]}".EndsWith(":released", StringComparison.Ordinal))
        {
            environment["DOOZER_TEMPORARY"] = "true";
        }

        var words = ItemsOf(container["command"] ?? new JsonArray(image.EntryPoint)).Concat(ItemsOf(container["args"]))
            .Select(word => Expand($"{word}", environment)).ToList();
        var directory = $"{container["workingDir"] ?? image.WorkingDirectory}";
        foreach (var mount in ItemsOf(container["volumeMounts"]))
        {
            var volume = ItemsOf(pod["spec"]!["volumes"]).Single(volume => $"{volume["name"]}" == $"{mount["name"]}");
            if (await MountAsync(api, objects, volume) is not { } folder)
            {
                return null;
            }

            var path = new Regex($"(?<=^|=){mount["mountPath"]}(?=/|$)");
            directory = path.Replace(directory, folder);
            words = words.ConvertAll(word => path.Replace(word, folder));
            environment = environment.ToDictionary(variable => variable.Key, variable => path.Replace(variable.Value, folder));
        }

        return new([.. words], environment, directory);
    }

    /// <summary>Returns the folder of a volume, or null while its secret or its claim is missing.</summary>
    private static async Task<string?> MountAsync(ControlPlane api, string objects, JsonNode volume)
    {
        if (volume["secret"]?["secretName"] is { } name)
        {
            var folder = SecretVolume.FolderOf(api, $"{name}");
            return Directory.Exists(folder) ? folder : null;
        }

        var claim = await api.GetAsync($"{objects}/persistentvolumeclaims/{volume["persistentVolumeClaim"]!["claimName"]}");
        return claim?["spec"]!["volumeName"] is { } bound ? Machines.FolderOf(api, $"{bound}") : null;
    }

    private static async Task<Dictionary<string, string>> ReadEnvironmentAsync(
        ControlPlane api, string objects, JsonNode pod, JsonNode container)
    {
        var environment = new Dictionary<string, string>();
        foreach (var source in ItemsOf(container["envFrom"]))
        {
            if (source["secretRef"] is { } optional)
            {
                var secret = await api.GetAsync($"{objects}/secrets/{optional["name"]}");
                foreach (var (name, value) in secret?["data"]!.AsObject() ?? [])
                {
                    environment[name] = Encoding.UTF8.GetString(Convert.FromBase64String($"{value}"));
                }

                continue;
            }

            var map = await api.GetAsync($"{objects}/configmaps/{source["configMapRef"]!["name"]}");
            foreach (var (name, value) in map!["data"]!.AsObject())
            {
                environment[name] = $"{value}";
            }
        }

        foreach (var variable in ItemsOf(container["env"]))
        {
            environment[$"{variable["name"]}"] = await ValueOfAsync(variable);
        }

        return environment;

        async Task<string> ValueOfAsync(JsonNode variable)
        {
            if (variable["valueFrom"]?["fieldRef"] is { } field)
            {
                return $"{$"{field["fieldPath"]}".Split('.').Aggregate(pod, (parent, key) => parent[key]!)}";
            }

            if (variable["valueFrom"]?["secretKeyRef"] is { } reference)
            {
                var secret = await api.GetAsync($"{objects}/secrets/{reference["name"]}");
                return Encoding.UTF8.GetString(Convert.FromBase64String($"{secret!["data"]![$"{reference["key"]}"]}"));
            }

            return Expand($"{variable["value"]}", environment);
        }
    }

    public static IEnumerable<JsonNode> ItemsOf(JsonNode? array) => array?.AsArray().OfType<JsonNode>() ?? [];

    private static string Expand(string text, Dictionary<string, string> environment) =>
        Reference().Replace(text, match => environment.GetValueOrDefault(match.Groups[1].Value, match.Value));

    [GeneratedRegex(@"\$\((\w+)\)")]
    private static partial Regex Reference();
}
