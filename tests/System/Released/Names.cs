extern alias doozerd;

using System.CommandLine;
using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;
using Doozer.Cli;
using Doozer.Cli.Verbs;
using doozerd::Doozer.Silo;
using Google.Protobuf.Reflection;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Gateway;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.Gateway.Verbs;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;
using Orleans.Doozer.TestingHost;
using Orleans.Doozer.Server;
using Orleans.Doozer.Viewer;
using Options = Doozer.Cli.CommandLine.Options;

namespace Orleans.Doozer.SystemTests.Released;

/// <summary>Lists this version's names that scripts, settings and remote programs depend on, one per line.</summary>
internal static partial class Names
{
    /// <summary>Gets the lists, keyed by the file that contains the released version's lines.</summary>
    public static IReadOnlyDictionary<string, Func<IEnumerable<string>>> ByFile { get; } = new Dictionary<string, Func<IEnumerable<string>>>
    {
        ["doozer.txt"] = OfDoozer,
        ["doozerd.txt"] = OfDoozerd,
        ["http.txt"] = OfHttp,
        ["protocol.txt"] = () => OfProtocol().Concat(OfGrains()).Concat(OfAliases()).Concat(OfMessages()),
        ["defaults.txt"] = OfDefaults,
    };

    private static IEnumerable<string> OfDoozer()
    {
        var options = new Options();
        IEnumerable<string> commands = VerbList.All.SelectMany(verb => verb.CreateOptions().SelectMany(NamesOf).Select(option => $"doozer {verb.Name} {option}")
            .Append($"doozer {verb.Name}").Concat(Enumerable.Range(0, 9).Where(count => count >= verb.ArgumentsMin && count <= verb.ArgumentsMax).Select(count => $"doozer {verb.Name}, {count} arguments")));
        return options.All.SelectMany(NamesOf).Select(option => $"doozer {option}").Concat(commands)
            .Concat(typeof(ExitCode).GetFields(BindingFlags.Static | BindingFlags.NonPublic).Select(code => $"exit code {code.GetRawConstantValue()}: {code.Name}"))
            .Concat(VariablesIn(typeof(ExitCode).Assembly)).Concat(VariablesIn(typeof(WireConnection).Assembly)).Concat(VariablesIn(typeof(IdentitySettings).Assembly))
            .Concat(OfJson(typeof(ExitCode).Assembly))
            .Concat(OfJson(typeof(JobState).Assembly)
                .Where(name => name.StartsWith("json JobState", StringComparison.Ordinal)));
    }

    private static IEnumerable<string> OfDoozerd() =>
        SiloCommandLine.Create().Options.SelectMany(NamesOf).Select(option => $"doozerd {option}")
            .Concat(Setting.OfDoozerd.Select(setting => setting.Variable))
            .Concat(VariablesIn(typeof(SiloCommandLine).Assembly));

    private static IEnumerable<string> OfHttp()
    {
        using var node = new ViewerNode();
        IEndpointRouteBuilder app = ViewerHost.Build(node, new DoozerViewerOptions(), web => web.UseKestrelCore(), null, null);
        return app.DataSources.SelectMany(source => source.Endpoints).OfType<RouteEndpoint>()
            .SelectMany(route => (route.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? ["GET"]).Select(method => $"{method} /{route.RoutePattern.RawText?.TrimStart('/')}"))
            .Concat(OfJson(typeof(ViewerHost).Assembly));
    }

    /// <summary>Lists the messages of Doozer's protocol, whose numbers must not change.</summary>
    private static IEnumerable<string> OfProtocol()
    {
        var files = typeof(DoozerGatewayOptions).Assembly.GetTypes().Concat(typeof(WireConnection).Assembly.GetTypes())
            .Select(type => type.GetProperty("Descriptor", BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic)?.GetValue(null)).OfType<FileDescriptor>().ToList();
        var messages = files.SelectMany(file => file.MessageTypes).SelectMany(message => message.NestedTypes.Prepend(message)).ToList();
        return messages.SelectMany(message => message.Fields.InDeclarationOrder())
            .Select(field => $"{field.FullName} = {field.FieldNumber}: {(field.IsRepeated ? "repeated " : "")}{field.FieldType}")
            .Concat(files.SelectMany(file => file.EnumTypes).Concat(messages.SelectMany(message => message.EnumTypes)).SelectMany(type => type.Values).Select(value => $"{value.FullName} = {value.Number}"));
    }

    /// <summary>Lists the grain methods that .NET clients call and the types that they exchange.</summary>
    private static IEnumerable<string> OfGrains()
    {
        foreach (var type in typeof(IDoozer).Assembly.GetTypes().Where(type => type.Namespace?.StartsWith("Orleans.Doozer", StringComparison.Ordinal) == true))
        {
            var name = type.GetCustomAttribute<AliasAttribute>(inherit: false)?.Alias ?? type.FullName;
            if (typeof(IGrain).IsAssignableFrom(type))
            {
                foreach (var call in type.GetMethods())
                {
                    yield return $"{name}.{call.GetCustomAttribute<AliasAttribute>(inherit: false)?.Alias ?? call.Name}({string.Join(", ", call.GetParameters().Select(parameter => parameter.ParameterType))}): {call.ReturnType}";
                }
            }
            else if (type.IsDefined(typeof(GenerateSerializerAttribute)))
            {
                yield return $"{name}";
                foreach (var member in type.GetMembers(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly))
                {
                    if (member.GetCustomAttribute<IdAttribute>() is { } id)
                    {
                        yield return $"{name} {id.Id}: {(member as PropertyInfo)?.PropertyType ?? (member as FieldInfo)?.FieldType}";
                    }
                }
            }
        }
    }

    /// <summary>Lists the names by which Orleans addresses grains and identifies the messages between nodes.</summary>
    private static IEnumerable<string> OfAliases()
    {
        Type[] types = [.. typeof(DoozerOptions).Assembly.GetTypes(), .. typeof(Consensus.NodeId).Assembly.GetTypes()];
        var aliases =
            from type in types
            let alias = type.GetCustomAttribute<AliasAttribute>(inherit: false)?.Alias
            where alias is not null
            from name in type.GetMethods().SelectMany(call => call.GetCustomAttributes<AliasAttribute>(inherit: false))
                .Select(call => $"{alias}.{call.Alias}").Prepend(alias)
            select $"alias {name}";
        return types.Where(type => type.IsSubclassOf(typeof(Grain)) && !type.IsAbstract)
            .Select(type => $"grain class {type.Name}").Concat(aliases);
    }

    /// <summary>Lists the message texts that released clients compare. Every other message may be reworded.</summary>
    private static IEnumerable<string> OfMessages()
    {
        _ = GlobArgument.TryParse("PATTERN", out _, out var badPattern);
        DoozerErrorCode[] prefixed = [DoozerErrorCode.OutcomeUnknown, DoozerErrorCode.Unavailable, DoozerErrorCode.LimitExceeded];
        string?[] texts =
        [
            Handshake.Wanted, AccessToken.Unknown, ErrorResponses.AccessDenied().ErrDetail, ErrorResponses.AccessDenied("REASON").ErrDetail,
            badPattern?.ErrDetail, .. prefixed.Select(code => ErrorResponses.Of(code, "REASON").ErrDetail),
        ];
        return texts.Select(text => $"message \"{text}\"");
    }

    /// <summary>Lists the default values of arguments and settings.</summary>
    private static IEnumerable<string> OfDefaults()
    {
        object[] settings =
        [
            new DoozerClientOptions(), new DoozerOptions(), new DoozerOptions().Times, new DoozerClusteringOptions(), new DoozerTableOptions(), new DoozerGatewayOptions(),
            new DoozerTestClusterOptions(), new ScheduledJobOptions(), new ScheduledJobsOptions(),
        ];
        return Baseline.Assemblies(Programs.Root).SelectMany(PublicTypes.ReadDefaults).Concat(settings.SelectMany(of => of.GetType().GetProperties()
            .Where(property => property.PropertyType.IsValueType || property.PropertyType == typeof(string))

            // These depend on the machine's memory, or on the names of the process and the host.
            .Where(property => property.Name is not (nameof(DoozerOptions.HistoryBytes) or nameof(DoozerOptions.MaxStoreBytes) or nameof(DoozerOptions.MaxPendingBytes)
                or nameof(DoozerClientOptions.Owner) or nameof(DoozerClientOptions.Author)))
            .Select(property => FormattableString.Invariant($"{of.GetType().Name}.{property.Name} = {property.GetValue(of) ?? "null"}"))));
    }

    private static IEnumerable<string> NamesOf(Option option) => option.Aliases.Prepend(option.Name);

    /// <summary>Lists the property paths of the JSON documents that an assembly reads or writes.</summary>
    private static IEnumerable<string> OfJson(Assembly assembly) =>
        from type in assembly.GetTypes().Where(type => type.IsSubclassOf(typeof(JsonSerializerContext)))
        let context = (JsonSerializerContext)type.GetProperty("Default")!.GetValue(null)!
        from document in type.GetCustomAttributesData().Where(data => data.AttributeType == typeof(JsonSerializableAttribute))
        let top = (Type)document.ConstructorArguments[0].Value!
        from name in Walk(context, top, top.Name, [])
        select $"json {name}";

    private static IEnumerable<string> Walk(JsonSerializerContext context, Type type, string path, Type[] above)
    {
        var content = type.IsArray ? type.GetElementType()! : type.IsGenericType ? type.GenericTypeArguments[^1] : type;
        return context.GetTypeInfo(content) is { Kind: JsonTypeInfoKind.Object } info && !above.Contains(content)
            ? info.Properties.SelectMany(property => Walk(context, property.PropertyType, $"{path}.{property.Name}", [.. above, content]).Prepend($"{path}.{property.Name}"))
            : [];
    }

    /// <summary>Lists the environment variables that a program mentions in its code, help or errors.</summary>
    private static IEnumerable<string> VariablesIn(Assembly assembly)
    {
        using var file = new PEReader(File.OpenRead(assembly.Location));
        var reader = file.GetMetadataReader();
        for (var handle = reader.GetNextHandle(default(UserStringHandle)); !handle.IsNil; handle = reader.GetNextHandle(handle))
        {
            foreach (Match name in Variable().Matches(reader.GetUserString(handle)))
            {
                yield return name.Value;
            }
        }
    }

    [GeneratedRegex("DOOZER_[A-Z_]*[A-Z]")]
    private static partial Regex Variable();
}
