using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Aspire.Hosting;
using Orleans.Doozer.Protocol.Wire;

#pragma warning disable IDE0130 // By convention, Aspire hosting extensions are in this namespace.

namespace Aspire.Hosting;

/// <summary>Adds Doozer clusters to an Aspire application host.</summary>
public static class DoozerResourceBuilderExtensions
{
    private const string Web = "web";
    private const string SecretVariable = "DOOZER_SECRET";
    private const string Reference = "Reference";
    private const int SecretLength = 32;

    /// <summary>Adds a single-node Doozer cluster that runs with the application host. A published application uses an existing
    /// cluster instead, and takes its connection string and secret as parameters.</summary>
    /// <param name="builder">The application host.</param>
    /// <param name="name">The name of the resource and of the connection string.</param>
    /// <param name="secret">The cluster secret, at least 32 characters. By default, one is generated.</param>
    /// <param name="port">The first node's port; further nodes use consecutive ports. The default is free ports from 8046.
    /// A node also uses the ports 5000, 10000, 15000 and 20000 above its own.</param>
    public static IResourceBuilder<DoozerResource> AddDoozer(
        this IDistributedApplicationBuilder builder, [ResourceName] string name,
        IResourceBuilder<ParameterResource>? secret = null, int? port = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (builder.ExecutionContext.IsPublishMode)
        {
            var published = new DoozerResource(
                name, builder.AppHostDirectory, (secret ?? builder.AddParameter($"{name}-secret", secret: true)).Resource)
            {
                Published = builder.AddParameter($"{name}-nodes").Resource,
            };
            PassSecret(builder, published);
            return builder.AddResource(published).WithManifestPublishingCallback(context =>
            {
                context.Writer.WriteString("type", "value.v0");
                context.WriteConnectionString(published);
            });
        }

        var generated = new GenerateParameterDefault { MinLength = SecretLength, Special = false };

        // The dashboard shows only the parameters that are in the model, and the CLI's user needs this one.
        var shared = (secret ?? builder.AddParameter($"{name}-secret", generated, secret: true)).Resource;
        var reserved = new PortReservations();
        var cluster = new DoozerResource(name, builder.AppHostDirectory, shared)
        {
            FirstPort = port,
            Reserved = reserved,
            Unpacking = new(() => NodeTool.UnpackAsync(builder.AppHostDirectory)),
        };
        builder.Services.AddKeyedSingleton(cluster, (_, _) => reserved);
        PassSecret(builder, cluster);
        builder.Eventing.Subscribe<BeforeStartEvent>((start, _) =>
        {
            // The application host disposes only services that were resolved, and disposing this one releases the ports.
            start.Services.GetRequiredKeyedService<PortReservations>(cluster);
            if (cluster.DataDirectory is null)
            {
                cluster.DeletePreviousData();
            }

            return Task.CompletedTask;
        });
        return AddNode(builder, cluster, cluster);
    }

    /// <summary>Sets the number of nodes. Three nodes tolerate one failure.</summary>
    /// <param name="builder">The cluster.</param>
    /// <param name="replicas">The number of nodes. A later call cannot lower it.</param>
    public static IResourceBuilder<DoozerResource> WithReplicas(this IResourceBuilder<DoozerResource> builder, int replicas)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var cluster = builder.Resource;
        if (cluster.Published is not null)
        {
            return builder;
        }

        ArgumentOutOfRangeException.ThrowIfLessThan(replicas, cluster.Ports.Count);
        while (cluster.Ports.Count < replicas)
        {
            var node = new ExecutableResource(
                $"{cluster.Name}-{cluster.Ports.Count + 1}", cluster.Command, cluster.WorkingDirectory);
            AddNode(builder.ApplicationBuilder, cluster, node).WithParentRelationship(cluster);
        }

        return builder;
    }

    /// <summary>Persists the cluster's data between runs of the application host, under the resource's name.</summary>
    /// <param name="builder">The cluster.</param>
    /// <param name="directory">The data directory. A relative path starts at the application host's project directory.</param>
    public static IResourceBuilder<DoozerResource> WithDataDirectory(
        this IResourceBuilder<DoozerResource> builder, string directory)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(directory);
        builder.Resource.DataDirectory =
            Path.TrimEndingDirectorySeparator(Path.GetFullPath(Path.Combine(builder.Resource.WorkingDirectory, directory)));
        return builder;
    }

    /// <summary>Passes the cluster's connection string to a project, and its secret as <c>DOOZER_SECRET</c>.</summary>
    /// <param name="builder">The project.</param>
    /// <param name="source">The cluster.</param>
    /// <param name="connectionName">The name of the connection string. The default is the cluster's name.</param>
    /// <param name="optional">Whether the project also starts without a connection string.</param>
    public static IResourceBuilder<TDestination> WithReference<TDestination>(
        this IResourceBuilder<TDestination> builder, IResourceBuilder<DoozerResource> source, string? connectionName = null,
        bool optional = false)
        where TDestination : IResourceWithEnvironment
    {
        ArgumentNullException.ThrowIfNull(source);
        return builder.WithReference((IResourceBuilder<IResourceWithConnectionString>)source, connectionName, optional)
            .WithEnvironment(SecretVariable, source.Resource.Secret);
    }

    // Aspire's own methods, such as WithClustering for an Orleans application, create references that do not pass the secret.
    private static void PassSecret(IDistributedApplicationBuilder builder, DoozerResource cluster) =>
        builder.Eventing.Subscribe<BeforeStartEvent>((start, _) =>
        {
            var dependents = start.Model.Resources
                .Where(resource => resource.Annotations.OfType<ResourceRelationshipAnnotation>()
                    .Any(relationship => relationship.Resource == cluster && relationship.Type == Reference))
                .ToList();
            foreach (var resource in dependents)
            {
                resource.Annotations.Add(new EnvironmentCallbackAnnotation(
                    context => context.EnvironmentVariables.TryAdd(SecretVariable, cluster.Secret)));
            }

            return Task.CompletedTask;
        });

    private static IResourceBuilder<TNode> AddNode<TNode>(
        IDistributedApplicationBuilder builder, DoozerResource cluster, TNode node)
        where TNode : ExecutableResource
    {
        var port = cluster.FirstPort is { } first
            ? first + cluster.Ports.Count
            : cluster.Reserved!.Reserve([.. builder.Resources.OfType<DoozerResource>().SelectMany(other => other.Ports)]);
        var web = port + NodePorts.WebOffset;
        var index = cluster.Ports.Count;
        cluster.Ports.Add(port);
        return builder.AddResource(node)
            .OnBeforeResourceStarted(async (_, start, stop) =>
            {
                await cluster.Unpacking!.Value.WaitAsync(stop).ConfigureAwait(false);
                if (cluster.DataDirectory is not null)
                {
                    var logger = start.Services.GetRequiredService<ResourceLoggerService>().GetLogger(node);
                    await DataDirectories.WaitUntilFreeAsync(FindDirectory(), logger, stop).ConfigureAwait(false);
                }
            })
            .WithHttpEndpoint(port: web, targetPort: web, name: Web, isProxied: false)
            .WithHttpHealthCheck("/readyz", endpointName: Web)
            .WithEnvironment(SecretVariable, cluster.Secret)

            // Another resource may have had this port in an earlier run, and its nodes then look for their peers here.
            .WithEnvironment("DOOZER_DYNAMIC_PORTS", "true")
            .WithArgs(NodeTool.Command)
            .WithArgs("-l", $"127.0.0.1:{port}", "-w", $"127.0.0.1:{web}")
            .WithArgs(context =>
            {
                // These arguments are not known until all nodes have been added. A single node bootstraps without a list.
                if (cluster.Ports.Count > 1)
                {
                    context.Args.Add("-a");
                    context.Args.Add(string.Join(',', cluster.Addresses));
                }

                if (cluster.DataDirectory is null)
                {
                    context.Args.Add("--temporary");
                }

                context.Args.Add("-d");
                context.Args.Add(FindDirectory());
            });

        string FindDirectory() => cluster.DataDirectory is null
            ? cluster.TemporaryDirectoryOf(port)
            : DataDirectories.Find(cluster, index, builder.Resources.OfType<DoozerResource>());
    }
}
