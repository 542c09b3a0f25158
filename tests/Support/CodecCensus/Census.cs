using System.Collections;
using System.Reflection;
using Doozer.Silo.Native;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Serialization.Cloning;
using Orleans.Serialization.Codecs;
using Orleans.Serialization.Configuration;
using Orleans.Serialization.Invocation;
using Orleans.Serialization.Serializers;

namespace Orleans.Doozer.CodecCensus;

/// <summary>
/// Finds the generic types that Orleans closes at run time, which the native compiler cannot foresee. It requests the codec and
/// the copier of everything that a silo can send: serializable types and their fields, references to grains and observers, and
/// the arguments and results of their methods, including Orleans' own.
/// </summary>
internal sealed class Census
{
    private const BindingFlags Fields =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly Type[] Roles = [typeof(IFieldCodec<>), typeof(IValueSerializer<>), typeof(IDeepCopier<>)];

    private readonly HashSet<Type> _services = [];
    private readonly HashSet<Type> _subjects = [];
    private readonly Queue<Type> _pending = [];

    /// <summary>Returns the types that the native compiler must generate in full.</summary>
    public IEnumerable<Type> FindTypes()
    {
        // The host is never started, so it opens no port.
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo => silo.UseLocalhostClustering());
        CodecServices.Add(builder.Services, service =>
        {
            _services.Add(service);
            AddSubjectOf(service);
        });
        using var host = builder.Build();
        var manifest = host.Services.GetRequiredService<IOptions<TypeManifestOptions>>().Value;
        var codecs = host.Services.GetRequiredService<CodecProvider>();

        var roles = manifest.Serializers.Concat(manifest.FieldCodecs).Concat(manifest.Copiers)
            .SelectMany(type => type.GetInterfaces()).ToList();
        roles.ForEach(AddSubjectOf);
        AddContracts(manifest.Interfaces);

        // The type of a RequestContext and of Exception.Data.
        Add(typeof(Dictionary<string, object>));

        var collections = FindCollections(roles);
        while (_pending.TryDequeue(out var type))
        {
            _services.UnionWith(new[] { codecs.TryGetCodec(type)?.GetType(), codecs.TryGetDeepCopier(type)?.GetType() }
                .OfType<Type>());
            PartsOf(type, collections).ToList().ForEach(Add);
        }

        // Messages are kept whole: Orleans finds them by name, and silently skips a constructor that was trimmed.
        var messages = _subjects.Where(type => type is { IsArray: false, IsGenericType: false, IsInterface: false }
            && type.Assembly.FullName!.StartsWith("Orleans", StringComparison.Ordinal));
        return _services.Where(type => type is { IsConstructedGenericType: true, IsInterface: false }).Union(messages);
    }

    /// <summary>Returns the definitions of the generic .NET types that Orleans has codecs for.</summary>
    private static List<Type> FindCollections(IEnumerable<Type> roles) =>
    [
        .. roles.Where(role => role.IsGenericType && role.GetGenericTypeDefinition() == typeof(IFieldCodec<>))
            .Select(role => role.GenericTypeArguments[0])
            .Where(subject => subject is { IsGenericType: true, IsInterface: false })
            .Select(subject => subject.GetGenericTypeDefinition())
            .Where(subject => subject.Namespace?.StartsWith("System", StringComparison.Ordinal) == true)
            .Distinct(),
    ];

    /// <summary>Returns the types that a value may contain. A collection interface may hide any known collection.</summary>
    private static IEnumerable<Type> PartsOf(Type type, List<Type> collections) => type switch
    {
        { IsArray: true } => [type.GetElementType()!],
        { BaseType.GenericTypeArguments: [var result] } when type.IsAssignableTo(typeof(IInvokable)) =>
            [result, typeof(Response<>).MakeGenericType(result), .. type.GetFields().Select(argument => argument.FieldType)],
        { IsInterface: true, GenericTypeArguments: [var first, ..] arguments } when type.IsAssignableTo(typeof(IEnumerable)) =>
            collections.Where(collection => collection.GetGenericArguments().Length == arguments.Length)
                .Select(collection => Close(collection, arguments)).Append(first.MakeArrayType())
                .OfType<Type>().Where(type.IsAssignableFrom),
        _ => type.GetMembers(Fields).Where(member => member.IsDefined(typeof(IdAttribute)))
            .Select(member => (member as FieldInfo)?.FieldType ?? (member as PropertyInfo)?.PropertyType)
            .OfType<Type>().Concat(type.GenericTypeArguments),
    };

    private static Type? Close(Type definition, Type[] arguments)
    {
        try
        {
            return definition.MakeGenericType(arguments);
        }
        catch (ArgumentException)
        {
            // The arguments violate a constraint, so no such value can exist.
            return null;
        }
    }

    private void AddContracts(IEnumerable<Type> interfaces)
    {
        // The manifest omits some base interfaces, such as that of Orleans' grain directory.
        var contracts = interfaces.SelectMany(contract => contract.GetInterfaces().Append(contract))
            .Where(contract => contract.Assembly != typeof(object).Assembly).Distinct().ToList();
        contracts.Where(contract => contract.IsAssignableTo(typeof(IAddressable))).ToList().ForEach(Add);
        foreach (var method in contracts.SelectMany(contract => contract.GetMethods()))
        {
            if (method.ContainsGenericParameters || method.ReturnType.Name == typeof(IAsyncEnumerable<>).Name)
            {
                RejectIfOurs(method);
                continue;
            }

            Array.ForEach(method.GetParameters(), parameter => Add(parameter.ParameterType));
            if (method.ReturnType.GenericTypeArguments is [var result])
            {
                Add(result);
                Add(typeof(Response<>).MakeGenericType(result));
            }
        }
    }

    private static void RejectIfOurs(MethodInfo method)
    {
        if (method.DeclaringType!.FullName!.Contains("Doozer", StringComparison.Ordinal))
        {
            throw new NotSupportedException(
                $"Cannot list the codecs of {method.DeclaringType}.{method.Name}: Orleans instantiates generic and streaming "
                + "grain methods at run time. Use a non-generic method that returns a task.");
        }
    }

    private void AddSubjectOf(Type role)
    {
        if (role.IsConstructedGenericType && Roles.Contains(role.GetGenericTypeDefinition()))
        {
            Add(role.GenericTypeArguments[0]);
        }
    }

    private void Add(Type type)
    {
        if (!type.ContainsGenericParameters && type != typeof(void) && _subjects.Add(type))
        {
            _pending.Enqueue(type);
        }
    }
}
